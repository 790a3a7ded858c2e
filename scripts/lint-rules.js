/** The lint rules of this repository. `.oxlintrc.jsonc` says where each applies. */

const ASYNC = [
  'AwaitExpression',
  ':function[async=true]',
  'ForOfStatement[await=true]',
  'ImportExpression',
  'TSTypeReference[typeName.name="Promise"]',
].map((selector) => ({ selector, message: 'Completions come back as inputs.' }));

/** ECMA-262 leaves the last digits of these to the engine. */
const APPROXIMATE = /^(a?(sin|cos|tan)h?|atan2|exp|expm1|log|log1p|log10|log2|pow|cbrt|hypot)$/;
const UNREPEATABLE = [
  {
    selector: 'MemberExpression[object.name="Math"][property.name="random"]',
    message: 'Use a seeded Prng.',
  },
  {
    selector: `MemberExpression[object.name="Math"][property.name=${APPROXIMATE}]`,
    message: 'Its last digits depend on the engine.',
  },
  {
    selector: ':matches(BinaryExpression[operator="**"], AssignmentExpression[operator="**="])',
    message: 'Its last digits depend on the engine; multiply or shift.',
  },
  {
    selector: ':not(MemberExpression[computed=false]) > Identifier[name="Math"]',
    message: 'Write Math.name, so that the function can be checked.',
  },
];

const banning = (bans) => ({
  create: (context) =>
    Object.fromEntries(
      bans.map(({ selector, message }) => [selector, (node) => context.report({ node, message })]),
    ),
});

/**
 * Each element of a spread argument takes a place on the stack, which overflows at about 120,000.
 * Constants are allowed, and so are rest parameters, which were arguments before.
 */
const noUnboundedSpread = {
  meta: {
    messages: { spread: 'A long list overflows the stack. Use maxOf, minOf, pushAll or a loop.' },
  },
  create(context) {
    const isConstant = ({ name = '' }) => /^[A-Z_]+$/.test(name);
    const isRest = ({ type, parent }) => type === 'RestElement' && 'params' in parent;
    const isRestParameter = (node) =>
      context.sourceCode
        .getScope(node)
        .references.find(({ identifier }) => identifier === node)
        ?.resolved?.defs.some(({ type, name }) => type === 'Parameter' && isRest(name.parent));
    return {
      ':matches(CallExpression, NewExpression) > SpreadElement'(node) {
        if (isConstant(node.argument) || isRestParameter(node.argument)) return;
        context.report({ node, messageId: 'spread' });
      },
    };
  },
};

/** The imported `expect` knows one current test, and none once any concurrent test has ended. */
const noSharedExpect = {
  meta: { messages: { shared: 'In a concurrent test, take `expect` from the context.' } },
  create(context) {
    const { sourceCode } = context;
    const isConcurrent = ({ callee }) =>
      callee && /\.concurrent\b/.test(sourceCode.getText(callee));
    return {
      'ImportSpecifier[imported.name="expect"]'(specifier) {
        for (const { identifier: node } of sourceCode.getDeclaredVariables(specifier)[0]
          .references) {
          const needsTest = /^(poll|soft|assertions|hasAssertions)$/.test(
            node.parent.property?.name,
          );
          if (needsTest && sourceCode.getAncestors(node).some(isConcurrent))
            context.report({ node, messageId: 'shared' });
        }
      },
    };
  },
};

export default {
  meta: { name: 'lockstep' },
  rules: {
    'no-async': banning(ASYNC),
    'repeatable-math': banning(UNREPEATABLE),
    'no-unbounded-spread': noUnboundedSpread,
    'no-shared-expect': noSharedExpect,
  },
};
