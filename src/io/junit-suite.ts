/** JUnit reports, as CI systems read them: one suite of cases. */
import { create } from 'xmlbuilder2';
import { printable } from '../base/text.js';

/** Keys with an @ are attributes, `#` is text. */
export type JunitCase = Readonly<
  Record<string, string | number | Readonly<Record<string, string>>>
>;

export interface JunitSuite {
  readonly name: string;
  readonly cases: readonly JunitCase[];
  readonly seconds: number;
  readonly properties?: readonly { readonly '@name': string; readonly '@value': number }[];
  /** Lines that concern the whole suite. */
  readonly output?: readonly string[];
}

/** The failure or error of a case. Text of users is escaped. */
export interface JunitProblem {
  /** A failure speaks against what was tested. After an error the result is unknown. */
  readonly kind: 'failure' | 'error';
  readonly type: string;
  readonly message: string;
  readonly lines?: readonly string[];
}

export function junitCase(name: string, problem: JunitProblem | null = null): JunitCase {
  const named = { '@classname': 'lockstep', '@name': printable(name) };
  if (problem === null) return named;
  const { kind, type, message, lines = [] } = problem;
  const text = lines.length === 0 ? {} : { '#': lines.map(printable).join('\n') };
  return { ...named, [kind]: { '@message': printable(message), '@type': type, ...text } };
}

export function renderJunit(suite: JunitSuite): string {
  const { name, cases, seconds, properties = [], output = [] } = suite;
  const count = (kind: JunitProblem['kind']): number => cases.filter((each) => kind in each).length;
  const testsuite = {
    '@name': printable(name),
    '@tests': cases.length,
    '@failures': count('failure'),
    '@errors': count('error'),
    '@time': seconds,
    ...(properties.length === 0 ? {} : { properties: { property: properties } }),
    testcase: cases,
    ...(output.length === 0 ? {} : { 'system-out': output.map(printable).join('\n') }),
  };
  const xml = create({ version: '1.0', encoding: 'UTF-8' }, { testsuites: { testsuite } });
  return `${xml.end({ prettyPrint: true })}\n`;
}
