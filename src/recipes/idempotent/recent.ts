/** A map that forgets its oldest entry when it has too many. */
export class Recent<Value> extends Map<string, Value> {
  readonly #sizeMax: number;

  constructor(sizeMax: number) {
    super();
    this.#sizeMax = sizeMax;
  }

  override set(key: string, value: Value): this {
    super.set(key, value);
    if (this.size > this.#sizeMax) this.delete(this.keys().next().value ?? '');
    return this;
  }
}
