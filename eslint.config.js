/** Lint: type-checked and strict everywhere; pure and seeded folders have extra bans. */
import { defineConfig, globalIgnores } from 'eslint/config';
import tseslint from 'typescript-eslint';

const filesOf = (folders) => folders.map((folder) => `src/${folder}/**/*.ts`);

/** Folders that know no clock, no randomness, no IO and no promises. */
const PURE = filesOf(['base', 'core/{raft,stream,mirror,election,replica}', 'drivers/origin']);
/** Other folders whose results a seed must repeat on every engine. */
const SEEDED = filesOf(['drivers/sim', 'run/faults', 'sweep']);

const IMPURE_GLOBALS = [
  'Date',
  'performance',
  'process',
  'console',
  'Promise',
  'queueMicrotask',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'crypto',
  'fetch',
  'globalThis',
];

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

/**
 * Each element of a spread argument takes a place on the stack, which overflows at about 120,000.
 * Tuples of a fixed length are allowed, and so are rest parameters, which were arguments before.
 */
const noUnboundedSpread = {
  meta: {
    messages: { spread: 'A long list overflows the stack. Use maxOf, minOf, pushAll or a loop.' },
  },
  create(context) {
    const { sourceCode } = context;
    const { program, getTypeAtLocation } = sourceCode.parserServices;
    const isFixed = (type) =>
      type.isUnion()
        ? type.types.every(isFixed)
        : program.getTypeChecker().isTupleType(type) && !type.target.hasRestElement;
    const isRestParameter = (node) =>
      sourceCode
        .getScope(node)
        .references.find(({ identifier }) => identifier === node)
        ?.resolved?.defs.some(({ type, rest }) => type === 'Parameter' && rest);
    return {
      ':matches(CallExpression, NewExpression) > SpreadElement'(node) {
        if (isRestParameter(node.argument) || isFixed(getTypeAtLocation(node.argument))) return;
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

export default defineConfig(
  globalIgnores(['dist/', 'coverage/', 'out/', '.lockstep/']),
  { linterOptions: { reportUnusedDisableDirectives: 'error' } },
  {
    files: ['**/*.ts'],
    extends: [tseslint.configs.strictTypeChecked, tseslint.configs.stylisticTypeChecked],
    languageOptions: {
      parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname },
    },
    rules: {
      // An unawaited promise loses its error. `void` marks a promise whose owner handles it.
      '@typescript-eslint/no-floating-promises': ['error', { checkThenables: true }],
      // Typed arrays under noUncheckedIndexedAccess are read with `!` where the index is known.
      '@typescript-eslint/no-non-null-assertion': 'off',
      '@typescript-eslint/restrict-template-expressions': [
        'error',
        { allowNumber: true, allowBoolean: true, allow: [{ from: 'lib', name: 'BigInt' }] },
      ],
      '@typescript-eslint/switch-exhaustiveness-check': [
        'error',
        { considerDefaultExhaustiveForUnions: true },
      ],
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/no-unused-vars': [
        'error',
        { argsIgnorePattern: '^_', varsIgnorePattern: '^_' },
      ],
      '@typescript-eslint/no-confusing-void-expression': [
        'error',
        { ignoreArrowShorthand: true, ignoreVoidReturningFunctions: true },
      ],
      // `Member | 'best'` documents the allowed strings, although the compiler cannot check them.
      '@typescript-eslint/no-redundant-type-constituents': 'off',
      '@typescript-eslint/prefer-readonly': 'error',
      // External input may not match its type, and constant limits are checked too.
      '@typescript-eslint/no-unnecessary-condition': 'off',
      '@typescript-eslint/no-confusing-non-null-assertion': 'off',
      // `import { type A }` still loads its module, which the rules for imports would not see.
      '@typescript-eslint/no-import-type-side-effects': 'error',
      // A quarter of the time of all rules, and `erasableSyntaxOnly` forbids enums of our own.
      '@typescript-eslint/no-unsafe-enum-assignment': 'off',
      'no-warning-comments': 'error',
      eqeqeq: 'error',
    },
  },
  {
    files: ['{src,workers}/**/*.ts'],
    plugins: { lockstep: { rules: { 'no-unbounded-spread': noUnboundedSpread } } },
    rules: { 'lockstep/no-unbounded-spread': 'error' },
  },
  { files: [...PURE, ...SEEDED], rules: { 'no-restricted-syntax': ['error', ...UNREPEATABLE] } },
  {
    files: PURE,
    // Loading WebAssembly is asynchronous.
    ignores: ['src/base/hasher.ts'],
    rules: {
      'no-restricted-globals': ['error', ...IMPURE_GLOBALS],
      'no-restricted-imports': [
        'error',
        { patterns: [{ regex: '^[^.]', message: 'Pure folders import no package and no IO.' }] },
      ],
      'no-restricted-syntax': ['error', ...ASYNC, ...UNREPEATABLE],
    },
  },
  {
    files: ['test/**/*.ts', '*.config.ts'],
    plugins: { lockstep: { rules: { 'no-shared-expect': noSharedExpect } } },
    rules: {
      'lockstep/no-shared-expect': 'error',
      '@typescript-eslint/unbound-method': 'off',
      '@typescript-eslint/no-unsafe-assignment': 'off',
    },
  },
  { files: ['**/*.js'], extends: [tseslint.configs.disableTypeChecked] },
);
