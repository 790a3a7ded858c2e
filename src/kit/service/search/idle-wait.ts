/** Delays a fault for an idle service until that service is at rest, and records what did not come. */
import { parsePositiveDuration } from '../../../base/units.js';
import { QUIET_MS } from '../quiet.js';
import type { Service } from '../service.js';
import type { FaultPoint } from './fault-point.js';
import { FAULTS } from './faults.js';
import { untilDrained, untilPulling, untilSilent } from './idleness.js';
import { siblingsOf, type FaultTarget } from './injection.js';
import type { Source } from './sites.js';

/** @internal */
export class IdleWait {
  /** The situations that the fault has left untested. */
  readonly unmet = new Set<string>();
  readonly #point: FaultPoint;
  readonly #target: FaultTarget;
  #fromMs: number | null = null;
  #toMs = 0;
  #open = 0;

  constructor(point: FaultPoint, target: FaultTarget) {
    this.#point = point;
    this.#target = target;
  }

  get lengthMs(): number {
    return this.#fromMs === null ? 0 : (this.#open > 0 ? Date.now() : this.#toMs) - this.#fromMs;
  }

  async beforeFault(service: Service): Promise<void> {
    const { fault, at, quiet: given } = this.#point;
    const { hits } = FAULTS[fault];
    // A signal can also do harm right after a message, so it waits only with `quiet`.
    if (hits === 'process' && given === undefined) return;
    if (at === 'test') {
      const drained = untilDrained(this.#target.services, this.#target.parts);
      await this.#wait(drained, `${fault} when all earlier messages are finished`);
    }
    // An outage has to wait for the writes after the last ack, but not for a pull request.
    const quiet = given ?? (hits === 'dependency' ? `${QUIET_MS}ms` : undefined);
    if (quiet !== undefined) {
      const quietMs = parsePositiveDuration('quiet', quiet);
      const silence = untilSilent(this.#instances(service), this.#target.parts, quietMs);
      await this.#wait(silence, `${fault} while ${service.group} is silent`);
    }
    if (hits !== 'dependency' && fault !== 'consumerStepDown') await this.#untilPulling(service);
  }

  /** A service may pull its consumers in turn, so each steps down at its own moment. */
  beforeStepDown(service: Service, consumer: string): Promise<boolean> {
    return this.#untilPulling(service, { stream: this.#point.stream!, consumer });
  }

  #untilPulling(service: Service, only?: Source): Promise<boolean> {
    return this.#wait(
      untilPulling(this.#instances(service), this.#target.parts, only),
      `a fault while each pull request of ${service.group} waits`,
    );
  }

  async #wait(coming: Promise<boolean>, situation: string): Promise<boolean> {
    this.#fromMs ??= Date.now();
    this.#open++;
    const hasCome = await coming;
    if (!hasCome) this.unmet.add(situation);
    this.#open--;
    this.#toMs = Date.now();
    return hasCome;
  }

  #instances(service: Service): Service[] {
    return [service, ...siblingsOf(service, this.#target.services)];
  }
}
