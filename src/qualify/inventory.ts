/** The streams and consumers that each server has, from its monitoring port. */
import { maxOf } from '../base/collections.js';
import { LockstepError } from '../base/errors.js';
import { listOf, numberOf, objectOf, textOf, type Json } from '../base/json.js';
import { streamsIn } from '../nats/servers/monitor.js';
import type { NatsServer } from '../nats/servers/server.js';
import { isAtLeast } from '../nats/version.js';
import { POLL_MS } from '../testbed/monitor.js';
import { ACCOUNT } from '../testbed/testbed.js';

/** In older versions a follower of a consumer reports no progress. Upstream: consumer.go, infoWithSnapAndReply. */
export function followersReport(versions: readonly (string | null)[]): boolean {
  return versions.every((version) => version === null || isAtLeast(version, [2, 9, 17]));
}

export class Inventory {
  /** Whether each replica of a consumer reports its own state. */
  readonly hasFollowerStates: boolean;
  readonly #servers: readonly Pick<NatsServer, 'name' | 'monitor'>[];
  #latest: { readonly atMs: number; readonly pages: Promise<[string, Json][]> } | null = null;

  constructor(servers: readonly Pick<NatsServer, 'name' | 'monitor'>[], hasFollowerStates = true) {
    this.#servers = servers;
    this.hasFollowerStates = hasFollowerStates;
  }

  /**
   * By server: the configuration of its copy of a stream, or of one of its consumers.
   * Errors: timeout.
   */
  async copiesOf(stream: string, consumer: string | null = null): Promise<Map<string, Json>> {
    const infos = [...(await this.infosOf(stream, consumer))];
    return new Map(infos.map(([server, info]) => [server, objectOf(info['config'])]));
  }

  /** The same with all that the server reports of its copy. Errors: timeout. */
  async infosOf(stream: string, consumer: string | null): Promise<Map<string, Json>> {
    const named = (list: readonly Json[], name: string): Json | undefined =>
      list.find((each) => textOf(each['name']) === name);
    const infos = (await this.pages()).flatMap(([server, page]) => {
      const own = named(streamsIn(page), stream);
      const found = consumer === null ? own : named(listOf(own?.['consumer_detail']), consumer);
      return found === undefined ? [] : [[server, found] as const];
    });
    return new Map(infos);
  }

  /** The largest share of its limit for files that a server uses. Errors: timeout. */
  async storageShare(): Promise<number> {
    const shares = (await this.pages()).map(
      ([, { storage, config }]) => numberOf(storage) / numberOf(objectOf(config)['max_storage']),
    );
    return maxOf(shares);
  }

  /** By server: its whole report. Many checks share one look. Errors: timeout. */
  pages(): Promise<[string, Json][]> {
    const atMs = performance.now();
    if (this.#latest !== null && atMs - this.#latest.atMs < POLL_MS) return this.#latest.pages;
    const page = `jsz?acc=${ACCOUNT}&streams=true&consumers=true&config=true`;
    const pages = Promise.all(
      this.#servers.map(async (server): Promise<[string, Json]> => {
        const answer = await server.monitor<Json>(page).catch(() => null);
        if (answer !== null && answer['disabled'] !== true) return [server.name, answer];
        throw new LockstepError('timeout', `${server.name} does not list its streams`);
      }),
    );
    this.#latest = { atMs, pages };
    return pages;
  }
}
