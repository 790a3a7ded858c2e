/**
 * The folder of one journal, in virtual time. Writes and new names are visible at once and durable
 * only after a sync. A power loss drops, tears and reorders the rest (Pillai et al., "All File
 * Systems Are Not Created Equal", OSDI 2014). Truncating, renaming and removing are durable at once.
 */
import type { Prng } from '../../../base/prng.js';
import type { DiskFile, JournalDisk, SyncEnded } from '../../../core/journal/disk.js';
import { FileContent } from './file-content.js';

/** The timing and the failures of the device below a file system. */
export interface Device {
  refusesWrites(): boolean;
  /** Calls back once everything that was written so far has reached the medium. */
  sync(ended: SyncEnded): void;
  after: JournalDisk['after'];
}

/** A write, or the creation of a file. Changes are numbered from 1. */
interface Change {
  readonly number: number;
  readonly file: FileContent;
}

export interface FileWrite extends Change {
  readonly at: number;
  readonly end: number;
  /** Its sync failed. No later sync writes it, as on Linux (Rebello et al., USENIX ATC 2020). */
  isAbandoned: boolean;
}

/** Which of the unsynced writes a power loss keeps whole. */
export type Survivors = 'random' | 'none' | 'allButLast';

const GARBAGE = 0xa5;

export class SimFileSystem implements JournalDisk {
  readonly #device: Device;
  readonly #prng: Prng;
  readonly #files = new Map<string, FileContent>();
  #changes = 0;
  #lastWrite: FileWrite | null = null;
  #unsynced: FileWrite[] = [];
  #unnamed: Change[] = [];

  constructor(device: Device, prng: Prng) {
    this.#device = device;
    this.#prng = prng;
  }

  get lastWrite(): FileWrite | null {
    return this.#lastWrite;
  }

  /** Whether a power loss would keep this change and all before it. */
  isDurable({ number }: Change): boolean {
    return (
      (this.#unsynced[0]?.number ?? Infinity) > number &&
      (this.#unnamed[0]?.number ?? Infinity) > number
    );
  }

  pathOf(name: string): string {
    return name;
  }

  /** Newest first: a folder promises no order. */
  list(): string[] {
    return [...this.#files.keys()].reverse();
  }

  read(name: string): Uint8Array {
    return this.#file(name).read();
  }

  create(name: string): DiskFile {
    if (this.#files.has(name)) throw new Error(`${name} exists already`);
    const file = new FileContent();
    this.#files.set(name, file);
    this.#unnamed.push({ number: ++this.#changes, file });
    let isOpen = true;
    const opened = (): FileContent => {
      if (!isOpen) throw new Error(`${name} is closed`);
      return file;
    };
    return {
      write: (parts, at) => this.#write(opened(), parts, at),
      truncate: (size) => this.#truncate(opened(), size),
      sync: (ended) => this.#sync(opened(), ended),
      close: () => {
        isOpen = false;
      },
    };
  }

  truncate(name: string, size: number): void {
    this.#truncate(this.#file(name), size);
  }

  rename(name: string, to: string): void {
    this.#files.set(to, this.#file(name));
    this.#files.delete(name);
  }

  remove(name: string): void {
    const file = this.#file(name);
    this.#truncate(file, 0);
    this.#unnamed = this.#unnamed.filter((change) => change.file !== file);
    this.#files.delete(name);
  }

  syncFolder(ended: SyncEnded): void {
    const upTo = this.#changes;
    this.#device.sync((error) => {
      if (error === null) this.#unnamed = this.#unnamed.filter(({ number }) => number > upTo);
      ended(error);
    });
  }

  syncAll(): void {
    this.#unsynced = this.#unsynced.filter(({ isAbandoned }) => isAbandoned);
    this.#unnamed = [];
  }

  after(ms: number, due: () => void): () => void {
    return this.#device.after(ms, due);
  }

  salt(): bigint {
    return (BigInt(this.#prng.draw('salt')) << 32n) | BigInt(this.#prng.draw('salt'));
  }

  /**
   * Keeps the oldest unsynced writes, may tear the next one, and may keep the writes after that hole.
   * What it keeps stays unsynced, as after a crash of the process alone. Returns whether it tore one.
   *
   * @param spared  this write and those before it survive in any case
   */
  losePower(survivors: Survivors, spared: FileWrite | null): boolean {
    const prng = this.#prng;
    const isAtRisk = ({ number }: Change): boolean => number > (spared?.number ?? 0);
    const atRisk = this.#unsynced.filter(isAtRisk);
    if (atRisk.length === 0) return false;
    const kept = {
      none: 0,
      allButLast: atRisk.length - 1,
      random: prng.below('kept', atRisk.length + 1),
    };
    const [hole, ...later] = atRisk.slice(kept[survivors]);
    if (hole === undefined) return false;
    const tears = survivors === 'random' ? prng.chance('torn', 1, 2) : survivors === 'allButLast';
    if (!tears || !prng.chance('reordered', 1, 2))
      for (const write of later.reverse()) this.#drop(write);
    // The first write of a file lies in one sector, which is never torn.
    const isTorn = tears && hole.at > 0;
    if (isTorn) this.#tear(hole);
    else this.#drop(hole);
    for (const [name, file] of this.#files) {
      const isUnnamed = this.#unnamed.some((change) => change.file === file && isAtRisk(change));
      if (isUnnamed && prng.chance('name lost', 1, 2)) this.remove(name);
    }
    return isTorn;
  }

  /** A copy for a trial recovery. @param damaged  in the copy, one bit of this write is flipped */
  clone(prng: Prng, damaged: FileWrite | null = null): SimFileSystem {
    const clone = new SimFileSystem(this.#device, prng);
    const copies = new Map([...this.#files.values()].map((file) => [file, file.clone()]));
    const moved = <T extends Change>(change: T): T => ({
      ...change,
      file: copies.get(change.file)!,
    });
    for (const [name, file] of this.#files) clone.#files.set(name, copies.get(file)!);
    clone.#changes = this.#changes;
    clone.#unsynced = this.#unsynced.map(moved);
    clone.#unnamed = this.#unnamed.map(moved);
    if (damaged !== null) {
      const at = prng.between('byte', damaged.at, damaged.end - 1);
      const flipped = damaged.file.read()[at]! ^ (1 << prng.below('bit', 8));
      copies.get(damaged.file)?.write(Uint8Array.of(flipped), at);
    }
    return clone;
  }

  #file(name: string): FileContent {
    const file = this.#files.get(name);
    if (file === undefined) throw new Error(`${name} does not exist`);
    return file;
  }

  #write(file: FileContent, parts: readonly Uint8Array[], at: number): void {
    const isRefused = this.#device.refusesWrites();
    let end = at;
    for (const part of isRefused ? [this.#prefixOf(parts)] : parts) {
      file.write(part, end);
      end += part.length;
    }
    this.#lastWrite = { number: ++this.#changes, file, at, end, isAbandoned: false };
    this.#unsynced.push(this.#lastWrite);
    if (isRefused) throw new Error('the disk refused a write');
  }

  #prefixOf(parts: readonly Uint8Array[]): Uint8Array {
    const whole = Buffer.concat(parts);
    return whole.subarray(0, this.#prng.below('short write', whole.length));
  }

  #truncate(file: FileContent, size: number): void {
    file.truncate(size);
    this.#unsynced = this.#unsynced.filter((write) => write.file !== file || write.at < size);
  }

  #sync(file: FileContent, ended: SyncEnded): void {
    const upTo = this.#changes;
    this.#device.sync((error) => {
      const left: FileWrite[] = [];
      for (const write of this.#unsynced) {
        const isCovered = write.file === file && write.number <= upTo;
        write.isAbandoned ||= isCovered && error !== null;
        if (!isCovered || write.isAbandoned) left.push(write);
      }
      this.#unsynced = left;
      ended(error);
    });
  }

  /** The size of a file may reach the medium without its bytes. */
  #drop({ file, at, end }: FileWrite, from = at): void {
    if (end === file.size && this.#prng.chance('size lost', 1, 2)) this.#truncate(file, from);
    else file.write(new Uint8Array(end - from), from);
  }

  #tear(write: FileWrite): void {
    const { file, at, end } = write;
    // Zeros at its end would hide the tear.
    const last = file
      .read()
      .subarray(at, end)
      .findLastIndex((byte) => byte !== 0);
    const from = at + this.#prng.below('cut', Math.max(0, last));
    if (this.#prng.chance('garbage', 1, 2))
      file.write(new Uint8Array(end - from).fill(GARBAGE), from);
    else this.#drop(write, from);
  }
}
