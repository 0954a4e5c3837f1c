import { fingerprintOfTexts } from '../../../../src/recipes/idempotent/fingerprint.ts';
import type { UniqueKeys } from '../../../../src/recipes/index.ts';
import type { Operation } from './linearizable.ts';
import { type Run, type Scene, Subjects } from './run.ts';

const NOT_STUCK = 'a key that nobody owns can be taken';

const KEYS = [...'abcdefgh'];
const OWNERS = ['ann', 'bob', 'cy', 'dan', 'eve'];

/** The model: the owner of each key, or an empty text. It cannot give a key two owners. */
type State = readonly string[];

function set(run: Run, history: Operation<State>[], unique: UniqueKeys, owner: string, keys: readonly string[]) {
  const call = () => unique.set(owner, keys);
  return run.record(history, `set ${owner} ${keys}`, call, (state, outcome) => {
    const ownerOf = (key: string) => state[KEYS.indexOf(key)];
    if (outcome?.result.isOurs === false) {
      const { key, owner: other } = outcome.result;
      return keys.includes(key) && other !== owner && ownerOf(key) === other ? [state] : [];
    }
    if (keys.some((key) => ownerOf(key) !== '' && ownerOf(key) !== owner)) return [];
    return [state.map((earlier, at) => (keys.includes(KEYS[at] ?? '') ? owner : earlier === owner ? '' : earlier))];
  });
}

function ownerOf(run: Run, history: Operation<State>[], unique: UniqueKeys, key: string) {
  const call = () => unique.ownerOf(key);
  return run.record(history, `ownerOf ${key}`, call, (state, outcome) =>
    outcome !== undefined && (outcome.result ?? '') === state[KEYS.indexOf(key)] ? [state] : [],
  );
}

/** A few owners, each in any process, compete for a few keys, while an operator trims their chains. */
export const keysUnderFaults: Scene = async (run) => {
  const { dice } = run.world;
  const { Cell, UniqueKeys } = run.recipes;
  const subjects = new Subjects<State>(run, 24);
  await run.underFaults((registers) => async () => {
    const { name, history } = subjects.next();
    const unique = new UniqueKeys(registers, name);
    if (dice.chance(0.25)) return await ownerOf(run, history, unique, dice.pick(KEYS));
    if (dice.chance(0.9))
      return await set(
        run,
        history,
        unique,
        dice.pick(OWNERS),
        dice.shuffle(KEYS).slice(0, dice.pick([0, 1, 2, 2, 2, 3])),
      );
    const [kind, text] = dice.chance(0.5) ? ['key', dice.pick(KEYS)] : ['owner', dice.pick(OWNERS)];
    await new Cell(registers, `${name}._unique.${kind}s.${await fingerprintOfTexts(['', name, kind, text])}`).trim();
  });

  const director = await run.connect();
  for (const { name, history } of subjects.all) {
    const unique = new UniqueKeys(director, name);
    // No crashed call is repeated or released: a newcomer gets each key, unless the model gives it an owner.
    for (const key of KEYS) {
      await ownerOf(run, history, unique, key);
      await set(run, history, unique, 'newcomer', [key]);
    }
    for (const owner of OWNERS) await set(run, history, unique, owner, []);
    if (!(await set(run, history, unique, 'newcomer', KEYS)).isOurs)
      run.flag(NOT_STUCK, `after the releases in ${name}`);
    run.check(history, Array(KEYS.length).fill(''));
  }
};
