import type { ModelConfig } from './config.ts';
import { config, home, reader, writer } from './configs.ts';

const LEAN = { lateReplies: false };

/** Small enough for every run of the tests. */
export const SMALL_HOME_CONFIGS: readonly ModelConfig[] = [
  config('a home of three incarnations, a writer', [home('n1', 'alice', 3), writer('n2', 'bob')]),
  config('a home of three incarnations, a writer, decisions forgotten', [home('n1', 'alice', 3), writer('n2', 'bob')], {
    ...LEAN,
    decidesLost: true,
  }),
  config(
    'a home of two incarnations, a writer, journals copied, marks forgotten',
    [home('n1', 'alice', 2), writer('n2', 'bob')],
    {
      ...LEAN,
      decidesLost: true,
      copies: true,
    },
  ),
  config('a home that goes on in a round, a writer', [home('n1', 'alice', 1, 1), writer('n2', 'bob')], LEAN),
  config('a home, two writers', [home('n1', 'alice', 1), writer('n2', 'bob'), writer('n3', 'carol')], LEAN),
  config('a home of two incarnations, a reader', [home('n1', 'alice', 2), reader('n3')]),
  config('a home of two incarnations, a writer, one disk lost', [home('n1', 'alice', 2), writer('n2', 'bob')], {
    ...LEAN,
    diskLosses: 1,
  }),
  config('five acceptors, a home, a writer', [home('n1', 'alice', 1), writer('n2', 'bob')], { ...LEAN, acceptors: 5 }),
];

/** Each is searched to its end. */
export const WHOLE_HOME_CONFIGS: readonly ModelConfig[] = [
  config('a home of three incarnations, a writer', [home('n1', 'alice', 3), writer('n2', 'bob')]),
  config('a home of three incarnations, a writer of two rounds', [home('n1', 'alice', 3), writer('n2', 'bob', 2)]),
  config(
    'a home of two incarnations and a round, a writer of two rounds',
    [home('n1', 'alice', 2, 1), writer('n2', 'bob', 2)],
    LEAN,
  ),
  config('a home of three incarnations and a round, a writer', [home('n1', 'alice', 3, 1), writer('n2', 'bob')], LEAN),
  config(
    'a home of two incarnations, two writers',
    [home('n1', 'alice', 2), writer('n2', 'bob'), writer('n3', 'carol')],
    LEAN,
  ),
  config('a home of three incarnations, a reader', [home('n1', 'alice', 3), reader('n3')]),
  config(
    'a home of two incarnations, a writer, a reader',
    [home('n1', 'alice', 2), writer('n2', 'bob'), reader('n3')],
    LEAN,
  ),
  config('a home of three incarnations, a writer, decisions forgotten', [home('n1', 'alice', 3), writer('n2', 'bob')], {
    decidesLost: true,
  }),
  config('a home of two incarnations, a writer, one disk lost', [home('n1', 'alice', 2), writer('n2', 'bob')], {
    diskLosses: 1,
  }),
  config('five acceptors, a home of two incarnations, a writer', [home('n1', 'alice', 2), writer('n2', 'bob')], {
    ...LEAN,
    acceptors: 5,
  }),
];

/** Too large to promise an end: searched as far as the limits allow. */
export const LARGE_HOME_CONFIGS: readonly ModelConfig[] = [
  config(
    'a home of three incarnations, two writers',
    [home('n1', 'alice', 3), writer('n2', 'bob'), writer('n3', 'carol')],
    LEAN,
  ),
  config(
    'a home of two incarnations and two rounds, a writer of two rounds',
    [home('n1', 'alice', 2, 2), writer('n2', 'bob', 2)],
    LEAN,
  ),
  config('five acceptors, a home of three incarnations, a writer', [home('n1', 'alice', 3), writer('n2', 'bob')], {
    ...LEAN,
    acceptors: 5,
  }),
];
