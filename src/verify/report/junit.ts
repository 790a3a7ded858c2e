/** A verification as a JUnit report of one case. */
import type { VerifyResultKind } from '../result.js';
import { junitCase, renderJunit, type JunitProblem } from '../../io/junit-suite.js';

export interface Verified {
  readonly stream: string;
  readonly result: VerifyResultKind;
  /** Whether the command exits with 0. */
  readonly isFine: boolean;
  /** The report for people, with the result in its first line. */
  readonly text: string;
  readonly seconds: number;
}

export function verifyJunit({ stream, result, isFine, text, seconds }: Verified): string {
  const [message = '', ...lines] = text.trimEnd().split('\n');
  const kind = result === 'inconclusive' ? 'error' : 'failure';
  const problem: JunitProblem | null = isFine ? null : { kind, type: result, message, lines };
  const cases = [junitCase(stream, problem)];
  return renderJunit({ name: `lockstep verify: ${stream}`, cases, seconds });
}
