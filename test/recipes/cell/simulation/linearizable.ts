/** A call, as its client saw it on true time. */
export interface Operation<State> {
  readonly text: string;
  readonly fromMs: number;
  /** Infinite if its outcome is unknown: then it takes effect at any later time, or never. */
  readonly toMs: number;
  /** Returns the states that it can leave. There are none if its result does not fit the state. */
  readonly apply: (state: State) => readonly State[];
}

/**
 * Returns whether the operations have an order that fits both a model and real time. It is the search of Wing and Gong,
 * which here remembers the dead ends. A state must be JSON.
 */
export function isLinearizable<State>(operations: readonly Operation<State>[], initial: State): boolean {
  const deadEnds = new Set<string>();
  const search = (left: readonly number[], state: State): boolean => {
    const firstEndMs = Math.min(...left.map((at) => operations[at]?.toMs ?? 0));
    if (firstEndMs === Number.POSITIVE_INFINITY) return true;
    const place = `${left} ${JSON.stringify(state)}`;
    if (deadEnds.has(place)) return false;
    deadEnds.add(place);
    return left.some((at) => {
      const { fromMs, apply } = operations[at] as Operation<State>;
      const rest = () => left.filter((other) => other !== at);
      return fromMs <= firstEndMs && apply(state).some((next) => search(rest(), next));
    });
  };
  const endOf = (at: number) => Math.min(operations[at]?.toMs ?? 0, Number.MAX_VALUE);
  const byEnd = [...operations.keys()].sort((one, other) => endOf(one) - endOf(other));
  return search(byEnd, initial);
}
