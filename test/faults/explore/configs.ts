import type { ActorSpec, ModelConfig } from './config.ts';

/** A writer with one round and no crash, unless told otherwise. */
export function writer(name: string, value: string, rounds = 1, restarts = 0): ActorSpec {
  return { name, value, rounds, restarts, fastProposes: false };
}

/** A reader that may begin one round to finish what it finds divided. */
export function reader(name: string, rounds = 1): ActorSpec {
  return { name, value: null, rounds, restarts: 0, fastProposes: false };
}

/** The home of the register: it fast-proposes once in each of its lives, and may go on in that many rounds in all of them together. */
export function home(name: string, value: string, incarnations: number, rounds = 0): ActorSpec {
  return { name, value, rounds, restarts: incarnations - 1, fastProposes: true };
}

/** Three acceptors that tell and are told everything, and keep their disks, unless told otherwise. */
export function config(title: string, actors: readonly ActorSpec[], changed: Partial<ModelConfig> = {}): ModelConfig {
  return {
    title,
    acceptors: 3,
    actors,
    decides: true,
    decidesLost: false,
    copies: false,
    diskLosses: 0,
    chosen: 'with the home',
    lateReplies: true,
    ...changed,
  };
}

const LEAN = { lateReplies: false };
const COPIES = { copies: true, decidesLost: true };

/** Small enough for every run of the tests. */
export const SMALL_CONFIGS: readonly [ModelConfig, ...ModelConfig[]] = [
  config('two writers, a round each', [writer('n1', 'alice'), writer('n2', 'bob')]),
  config('two writers, two rounds each', [writer('n1', 'alice', 2), writer('n2', 'bob', 2)], LEAN),
  config('two writers, one crashes', [writer('n1', 'alice', 2, 1), writer('n2', 'bob')]),
  config('two writers, two rounds each, one crashes', [writer('n1', 'alice', 2, 1), writer('n2', 'bob', 2)], LEAN),
  config('two writers, a round each, a reader', [writer('n1', 'alice'), writer('n2', 'bob'), reader('n3')], LEAN),
  config('two writers, a round each, one disk lost', [writer('n1', 'alice'), writer('n2', 'bob')], { diskLosses: 1 }),
  config(
    'two writers, a round each, journals copied, marks forgotten',
    [writer('n1', 'alice'), writer('n2', 'bob')],
    COPIES,
  ),
  config('four acceptors, two writers, a round each', [writer('n1', 'alice'), writer('n2', 'bob')], { acceptors: 4 }),
  config('five acceptors, two writers, a round each', [writer('n1', 'alice'), writer('n2', 'bob')], { acceptors: 5 }),
];

/** Each is searched to its end. */
export const WHOLE_CONFIGS: readonly ModelConfig[] = [
  config('two writers, a round each', [writer('n1', 'alice'), writer('n2', 'bob')]),
  config('two writers, two rounds each', [writer('n1', 'alice', 2), writer('n2', 'bob', 2)]),
  config('two writers, two rounds each, one crashes', [writer('n1', 'alice', 2, 1), writer('n2', 'bob', 2)]),
  config(
    'two writers, two rounds each, either crashes',
    [writer('n1', 'alice', 2, 1), writer('n2', 'bob', 2, 1)],
    LEAN,
  ),
  config('three writers, a round each', [writer('n1', 'alice'), writer('n2', 'bob'), writer('n3', 'carol')], LEAN),
  config('two writers, a round each, a reader', [writer('n1', 'alice'), writer('n2', 'bob'), reader('n3')]),
  config(
    'two writers, one of two rounds, a reader',
    [writer('n1', 'alice', 2), writer('n2', 'bob'), reader('n3')],
    LEAN,
  ),
  config(
    'two writers, two rounds each, journals copied, marks forgotten',
    [writer('n1', 'alice', 2), writer('n2', 'bob', 2)],
    {
      ...LEAN,
      ...COPIES,
    },
  ),
  config(
    'two writers, a round each, a reader, journals copied, marks forgotten',
    [writer('n1', 'alice'), writer('n2', 'bob'), reader('n3')],
    {
      ...LEAN,
      ...COPIES,
    },
  ),
  config('two writers, a round each, one disk lost', [writer('n1', 'alice'), writer('n2', 'bob')], { diskLosses: 1 }),
  config('four acceptors, two writers, a round each', [writer('n1', 'alice'), writer('n2', 'bob')], { acceptors: 4 }),
  config('five acceptors, two writers, a round each', [writer('n1', 'alice'), writer('n2', 'bob')], { acceptors: 5 }),
];

/** Too large to promise an end: searched as far as the limits allow. */
export const LARGE_CONFIGS: readonly ModelConfig[] = [
  config('five acceptors, two writers, two rounds each', [writer('n1', 'alice', 2), writer('n2', 'bob', 2)], {
    acceptors: 5,
    ...LEAN,
  }),
  config(
    'two writers, two rounds each, a reader',
    [writer('n1', 'alice', 2), writer('n2', 'bob', 2), reader('n3')],
    LEAN,
  ),
  config(
    'two writers, a round each, two readers',
    [writer('n1', 'alice'), writer('n2', 'bob'), reader('n3'), reader('n4')],
    LEAN,
  ),
  config(
    'three writers, two rounds each',
    [writer('n1', 'alice', 2), writer('n2', 'bob', 2), writer('n3', 'carol', 2)],
    LEAN,
  ),
];
