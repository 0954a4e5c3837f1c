/** Says in words what happened. */
export type Tell = () => string;

/** Where the parts of a model configuration put what can happen next. */
export interface Steps {
  /** @param changes the places in the state that change, and their new numbers. */
  step(tell: Tell, ...changes: readonly (readonly [place: number, number: number])[]): void;
  /** A rule of its own that the code found broken, or a promise to a client. */
  broken(what: string, tell: Tell): void;
}
