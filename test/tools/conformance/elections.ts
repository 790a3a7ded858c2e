/**
 * Notes when servers announce a new leader of the mirror. A driver sees a leader only when it looks
 * at the servers the next time, which can take longer than the whole election. Every server is
 * listened to, since the fault may strike any of them.
 */
import { connect, type NatsConnection } from 'nats';
import type { Driver } from '../../../src/run/driver.js';

const ELECTED = '$JS.EVENT.ADVISORY.STREAM.LEADER_ELECTED';

export class Elections {
  readonly driver: Driver;
  #faultMs: number | null = null;
  #leaderMs: number | null = null;

  /** @param driver  of servers that lockstep starts */
  constructor(driver: Driver) {
    this.driver = { ...driver, start: this.#start.bind(this, driver) };
  }

  /** Milliseconds from the last fault until a leader was announced; null: none was. */
  take(): number | null {
    const ms = this.#leaderMs;
    this.#faultMs = this.#leaderMs = null;
    return ms;
  }

  async #start(driver: Driver, ...asked: Parameters<Driver['start']>): ReturnType<Driver['start']> {
    const [plan, onEvent, options] = asked;
    const cluster = await driver.start(
      plan,
      (event) => {
        if (event.kind === 'fault' && event.state === 'installed') this.#faultMs = event.atMs;
        onEvent(event);
      },
      options,
    );
    const { url, mirror } = cluster.place!;
    const first = await connectTo(url);
    const others = (first.info?.connect_urls ?? []).filter((each) => !url.endsWith(each));
    const connections = [first, ...(await Promise.all(others.map((each) => connectTo(each))))];
    for (const connection of connections) {
      connection.subscribe(`${ELECTED}.${mirror.name}`, {
        callback: () => {
          if (this.#faultMs !== null) this.#leaderMs ??= cluster.now() - this.#faultMs;
        },
      });
    }
    const dispose = cluster[Symbol.asyncDispose].bind(cluster);
    cluster[Symbol.asyncDispose] = async () => {
      await Promise.all(connections.map((connection) => connection.close()));
      await dispose();
    };
    return cluster;
  }
}

function connectTo(server: string): Promise<NatsConnection> {
  return connect({ servers: server, ignoreClusterUpdates: true, maxReconnectAttempts: 0 });
}
