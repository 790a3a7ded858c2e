/** The most room that the messages of one subject take, while they come and go in their order. */

export class Occupancy {
  readonly #kept: number;
  readonly #messages: { readonly bytes: number; readonly isFirm: boolean }[] = [];
  /** Those before this position have left as the oldest of the stream. */
  #oldest = 0;
  /** Those before this one are gone for certain. The sums are those of the rest. */
  #from = 0;
  #bytes = 0;
  #firm = 0;
  #largest = 0;

  /** @param kept  further messages replace the oldest ones */
  constructor(kept: number) {
    this.#kept = kept;
  }

  get messages(): number {
    return Math.min(this.#messages.length - this.#oldest, this.#kept);
  }

  get bytes(): number {
    return Math.min(this.#bytes, this.messages * this.#largest);
  }

  /** @param isFirm  it stays until the older ones are gone, so it is sure to replace one */
  add(bytes: number, isFirm: boolean): void {
    this.#messages.push({ bytes, isFirm });
    this.#bytes += bytes;
    this.#firm += Number(isFirm);
    this.#largest = Math.max(this.#largest, bytes);
    while (this.#firm - Number(this.#messages[this.#from]!.isFirm) >= this.#kept) this.#drop();
  }

  removeOldest(): void {
    if (this.#oldest++ === this.#from) this.#drop();
  }

  #drop(): void {
    const { bytes, isFirm } = this.#messages[this.#from++]!;
    this.#bytes -= bytes;
    this.#firm -= Number(isFirm);
  }
}
