import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { at, reportOf } from '../../../support/html-report.js';
import { canonicalText } from '../../../../src/run/events.js';
import { boundsOf, packed, packedList, unpacked } from '../../../../src/base/packed-gaps.js';
import { loadHasher } from '../../../../src/base/hasher.js';
import { OriginContent } from '../../../../src/drivers/origin/content.js';
import { OriginShape } from '../../../../src/drivers/origin/shape.js';
import type { RebuiltOriginPlan } from '../../../../src/scenario/types.js';
import type { SeqRange } from '../../../../src/core/stream/types.js';

const hasher = await loadHasher();

function planOf(gaps: readonly SeqRange[], first: number, last: number): RebuiltOriginPlan {
  const deleted = gaps.reduce((sum, gap) => sum + gap.last - gap.first + 1, 0);
  const messages = last - first + 1 - deleted;
  return { kind: 'nats-gaps', name: 'S', first, last, messages, gaps, size: 8, rate: null };
}

/** Lengths of runs and gaps in turn; a run of none lets two gaps touch. */
const drawn = fc.array(fc.record({ run: fc.nat(3), gap: fc.integer({ min: 1, max: 4 }) }), {
  maxLength: 8,
});

describe('origin: shape', () => {
  it('messages are where the gaps leave them, whatever the gaps', () => {
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 5 }), drawn, (first, parts) => {
        let next = first + 1;
        const gaps = parts.map(({ run, gap }) => {
          next += run + gap;
          return { first: next - gap, last: next - 1 };
        });
        const shape = new OriginShape(planOf(gaps, first, next - 1));
        const seqs = Array.from({ length: next - first + 1 }, (_, at) => first + at).filter(
          (seq) => !gaps.some((gap) => gap.first <= seq && seq <= gap.last),
        );
        expect([shape.first, shape.sentinel, shape.messages]).toEqual([first, next, seqs.length]);
        expect(seqs.map((_, number) => shape.seqOf(number))).toEqual(seqs);
        for (let seq = first; seq <= next; seq++) {
          expect(shape.messagesBefore(seq)).toBe(seqs.filter((other) => other < seq).length);
        }
        const runs = [...shape.within({ first: first + 1, last: next })];
        const inRuns = runs.flatMap((run) => seqs.filter((s) => s >= run.first && s <= run.last));
        expect(inRuns).toEqual(seqs.slice(1));
      }),
      { seed: 1, numRuns: 300 },
    );
  });

  it('packed gaps read as a list, and cross threads as numbers', () => {
    const gaps = [{ first: 2, last: 3 }];
    const { gaps: _gaps, ...rest } = planOf(gaps, 1, 4);
    const plan = unpacked<RebuiltOriginPlan>({ rest, bounds: packedList(gaps) });
    expect(plan).toEqual(planOf(gaps, 1, 4));
    expect(unpacked(structuredClone(packed(plan)!))).toEqual(plan);
    const many = Array.from({ length: 10_001 }, (_, at) => ({
      first: 2 * at + 2,
      last: 2 * at + 2,
    }));
    const { gaps: _many, ...shape } = planOf(many, 1, 20_004);
    const large = unpacked<RebuiltOriginPlan>({ rest: shape, bounds: packedList(many) });
    expect(canonicalText(large)).toBe(canonicalText({ ...large }));
    const shown = (origin: object) => reportOf([at(0, 'config', { plan: { origin } })]).gaps;
    expect(shown(large)).toEqual(shown({ ...large }));
    expect([packed({ gaps }), boundsOf({ gaps })]).toEqual([null, Float64Array.of(2, 3)]);
  });
});

describe('origin: content with gaps by the hundred thousand', () => {
  it('messages are made as they are asked for, the same as all at once', () => {
    const gaps = Array.from({ length: 100_001 }, (_, at) => ({
      first: 2 * at + 2,
      last: 2 * at + 2,
    }));
    let allocated = 0;
    const allocate = (size: number): Uint8Array => {
      allocated += size;
      return new Uint8Array(size);
    };
    const content = new OriginContent(planOf(gaps, 1, 200_003), { seed: 1, hasher, allocate });
    expect([allocated, content.messages, content.blockDigests().blocks.length]).toEqual([
      0, 100_003, 0,
    ]);
    const slice = content.slice(1, 4_096, 1e6)!;
    expect([slice.count, slice.firstSeq, slice.lastSeq]).toEqual([4_096, 1, 8_191]);
    expect(allocated).toBeLessThan(2 ** 21);
    const few = new OriginContent(planOf(gaps.slice(0, 99_999), 1, 199_999), {
      seed: 1,
      hasher,
      allocate,
    });
    expect(few.slice(1, 4_096, 1e6)!.bytes).toEqual(slice.bytes);
    const { blocks, digests } = content.blockDigests();
    expect(few.blockDigests().digests.slice(0, blocks.length - 1)).toEqual(digests.slice(0, -1));
    expect(content.slice(content.last, 1, 1e6)!.lastSeq).toBe(content.last);
  });
});
