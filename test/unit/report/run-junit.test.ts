import { describe, expect, it } from 'vitest';
import { runJunit } from '../../../src/report/run-junit.js';
import { verifyJunit } from '../../../src/verify/report/junit.js';
import type { RunSummary } from '../../../src/run/types.js';

function summaryOf(driver: string, verdict: string, ...texts: readonly string[]): RunSummary {
  const reasons = texts.map((text) => ({ verdict, text }));
  const rest = { seed: 7, elapsedMs: 1_250, replay: `lockstep run --on ${driver} --seed 7` };
  return { ...rest, driver, verdict, reasons } as unknown as RunSummary;
}

describe('report: JUnit of a run', () => {
  it('a case for each driver: a finding against the cluster is a failure, the rest an error', () => {
    const runs = [
      summaryOf('sim', 'held'),
      summaryOf('threads', 'violated', 'r1 lacks 5', '2 messages lost'),
      summaryOf('nats', 'inconclusive', 'a time limit <&>\u001b'),
    ];
    expect(runJunit('a "gap"', runs).split('\n')).toEqual([
      '<?xml version="1.0" encoding="UTF-8"?>',
      '<testsuites>',
      '  <testsuite name="lockstep run: a &quot;gap&quot;" tests="3" failures="1" errors="1" ' +
        'time="3.75">',
      '    <testcase classname="lockstep" name="a &quot;gap&quot; on sim, seed 7"/>',
      '    <testcase classname="lockstep" name="a &quot;gap&quot; on threads, seed 7">',
      '      <failure message="r1 lacks 5; 2 messages lost" type="violated">' +
        'replay: lockstep run --on threads --seed 7</failure>',
      '    </testcase>',
      '    <testcase classname="lockstep" name="a &quot;gap&quot; on nats, seed 7">',
      '      <error message="a time limit &lt;&amp;&gt;\\x1b" type="inconclusive">' +
        'replay: lockstep run --on nats --seed 7</error>',
      '    </testcase>',
      '  </testsuite>',
      '</testsuites>',
      '',
    ]);
  });

  it('a driver whose turn never came is an error, so that the suite is not green', () => {
    const xml = runJunit('a gap', [summaryOf('threads', 'held')], ['sim']);
    expect(xml).toContain('tests="2" failures="0" errors="1"');
    expect(xml).toContain('name="a gap on sim"');
  });
});

describe('report: JUnit of a verification', () => {
  const verified = { stream: 'M_ORDERS', seconds: 2, text: 'different: 5 changed\n\norigin  5\n' };

  it.each([
    ['identical', true, null],
    ['explained', false, 'failure'],
    ['different', false, 'failure'],
    ['behind', false, 'failure'],
    ['inconclusive', false, 'error'],
  ] as const)('%s, exit 0: %s -> %s', (result, isFine, kind) => {
    const xml = verifyJunit({ ...verified, result, isFine });
    expect(/<(failure|error) /.exec(xml)?.[1] ?? null).toBe(kind);
    if (kind === null) return;
    expect(xml).toContain(`<${kind} message="different: 5 changed" type="${result}">`);
    expect(xml).toContain('origin  5');
  });
});
