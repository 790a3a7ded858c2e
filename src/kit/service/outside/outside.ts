/** What the services of one test use besides NATS: their dependencies and their HTTP ports. */
import { sumOf } from '../../../base/collections.js';
import { ruleError } from '../../../base/errors.js';
import { disposeAll } from '../../../io/closing.js';
import { reservePort } from '../../../io/ports.js';
import { checkKeys } from '../../../io/usage-errors.js';
import type { ClientObserver } from '../proxy/client-observer.js';
import { checkName, freeName } from '../service-options.js';
import type { TestParts } from '../test-parts.js';
import { parseAddress, type Address } from './address.js';
import { Dependency } from './dependency.js';
import { FrontDoor } from './front-door.js';
import { createGateway, type Owner } from './gateway.js';
import { acceptsConnections, Listener, portPattern } from './listener.js';

/** The options of `nats.dependency()`. */
export interface DependencyOptions {
  /** Its name in fault points and reports. Default: the scheme of its URL, such as `postgres`. */
  readonly name?: string;
}

/** How one service is connected to all this. */
export interface Wiring {
  /**
   * For each text of its environment and its command. It gives the service its own listener for each
   * dependency that the text names, and makes it the owner of each HTTP port.
   */
  readonly rewrite: (text: string) => string;
  readonly hasPort: () => boolean;
  /** One of its HTTP ports on which nothing listens; null: none. */
  readonly closedPort: () => Promise<number | null>;
}

/** @internal */
export class Outside implements AsyncDisposable {
  readonly dependencies: Dependency[] = [];
  readonly #parts: TestParts;
  /** By host and port. */
  readonly #opened = new Map<string, Promise<Dependency>>();
  /** Each with the service that got its port. */
  readonly #doors = new Map<FrontDoor, Owner | null>();
  readonly #gateways: Listener[] = [];
  readonly #reserved: Disposable[] = [];

  constructor(parts: TestParts) {
    this.#parts = parts;
  }

  /** How many HTTP requests of the test are not over. */
  get fetching(): number {
    return sumOf([...this.#doors.keys()], ({ fetching }) => fetching);
  }

  /** Errors: usage. */
  async addDependency(given: string | URL, options: DependencyOptions): Promise<string> {
    checkKeys('dependency', options, ['name']);
    checkName('dependency: name', options.name);
    const address = parseAddress(given);
    this.#parts.traffic.redactor.addUrlsIn(String(given));
    const key = `${address.host}:${address.port}`;
    if (!this.#opened.has(key)) this.#opened.set(key, this.#open(address, options));
    return address.through((await this.#opened.get(key)!).port);
  }

  async addFrontDoor(): Promise<FrontDoor> {
    const reserved = await reservePort();
    const { port } = reserved;
    this.#reserved.push(reserved);
    const owner = (): Owner | null => this.#doors.get(door) ?? null;
    const gateway = await Listener.open(createGateway(port, owner));
    const door = new FrontDoor(port, gateway.port, this.#parts, () => owner() !== null);
    this.#gateways.push(gateway);
    this.#doors.set(door, null);
    await this.#closeIfOver();
    return door;
  }

  async wire(service: string, observer: ClientObserver): Promise<Wiring> {
    const { exchanges } = this.#parts.traffic;
    const ports = new Map<number, number>();
    for (const each of this.dependencies) {
      const caller = { service, dependency: each.name, exchanges };
      ports.set(each.port, await each.listen(() => ({ ...caller, process: observer.process })));
      await this.#closeIfOver();
    }
    let doors = 0;
    const rewrite = (text: string): string => {
      for (const [door, owner] of this.#doors)
        if (owner === null && portPattern(door.port).test(text))
          this.#doors.set(door, { observer, door: ++doors });
      return [...ports].reduce(
        (rest, [from, to]) => rest.replace(portPattern(from), `${to}`),
        text,
      );
    };
    const closedPort = async (): Promise<number | null> => {
      for (const [{ port }, owner] of this.#doors)
        if (owner?.observer === observer && !(await acceptsConnections('localhost', port)))
          return port;
      return null;
    };
    return { rewrite, hasPort: () => doors > 0, closedPort };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await disposeAll([...this.#gateways, ...this.dependencies]);
    for (const port of this.#reserved) port[Symbol.dispose]();
  }

  async #open(
    address: Address,
    { name: stem = address.kind }: DependencyOptions,
  ): Promise<Dependency> {
    const { host, port } = address;
    // The names follow the order of the calls, so they are the same in each trial.
    const name = freeName(stem, new Set(this.dependencies.map((each) => each.name)));
    const dependency = new Dependency(name, address);
    this.dependencies.push(dependency);
    await dependency.listen(null);
    await this.#closeIfOver();
    if (await acceptsConnections(host, port)) return dependency;
    throw ruleError('dependency', `nothing listens at ${host}:${port}: start ${name} first`);
  }

  /** If the test has ended in the meantime, nothing else closes what is new. Errors: usage. */
  async #closeIfOver(): Promise<void> {
    if (!this.#parts.signal.aborted) return;
    await this[Symbol.asyncDispose]();
    throw ruleError('nats', 'the test is over');
  }
}
