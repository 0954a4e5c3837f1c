import { readdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { longTest } from '../../support/long.ts';
import { PROCEDURES, type Procedure } from './procedures.ts';
import { Rehearsal, SCRIPTS } from './rehearsal.ts';
import type { Fault, NumberedCall } from './stage.ts';

/** The calls that CI fails too. Each decides whether something is stopped or deleted. */
const GUARDS: readonly (readonly [procedure: string, by: Fault['by'], call: RegExp])[] = [
  ['restore.sh beside a cluster that serves', 'a hang', /^stele status --json/],
  ['restore.sh beside a cluster that serves', 'an end without a word', /^kubectl exec.* status --expect-down/s],
  ['resize.sh to the present size', 'an error', /{.spec.replicas}/],
  ['init.sh after the loss of all disks', 'an error', /latest/],
  ['init.sh after the loss of all disks', 'an end without a word', /latest/],
  ['forget-node.sh for a node that is ready', 'an error', /node3/],
  ['forget-node.sh for a node that is ready', 'a hang', /node3/],
  ['new-store.sh on a dead node', 'an error', /node/],
  ['restart.sh while a member without a pod is down', 'an error', /can-i|stele-1 --container member/],
  ['secrets.sh with another authority', 'an error', /secret/],
];

const CHANGES =
  /^kubectl (create|patch|delete|scale|rollout)|^stele (init|restore|import|members (add|remove))|mv |tar /;

/**
 * Fails a call, and runs the script again. A script that survives must fail if that call keeps failing.
 * @param isNew returns whether a check has yet to be made. Most faults leave the same state as another one.
 */
async function failCall(procedure: Procedure, fault: Fault, isNew: (check: string) => boolean): Promise<void> {
  const { text } = fault.at;
  const { code } = await Rehearsal.of(procedure, async (rehearsal) => {
    const ended = await rehearsal.run(fault);
    expect(ended.isStruck, text).toBe(true);
    if (ended.code !== 0 && isNew(`${fault.by} ${rehearsal.fingerprint()}`)) await rehearsal.run();
    return ended;
  });
  if (code !== 0 || procedure.replaceable?.test(text) || !isNew(JSON.stringify(fault.at))) return;
  const lasting = await Rehearsal.of(procedure, (rehearsal) =>
    rehearsal.run({ ...fault, by: 'an error', lasts: true }),
  );
  expect(lasting.code, `${text}\n${lasting.said}`).toBeGreaterThan(0);
}

test('each script has a procedure', () => {
  const scripts = readdirSync(SCRIPTS).filter((file) => /(?<!common|bounded)\.sh$/.test(file));
  expect(new Set(Object.values(PROCEDURES).map(({ command }) => command.split(' ')[0]))).toEqual(new Set(scripts));
});

test('as-admin.sh leaves no key behind if it is killed, as by its time limit', async () => {
  const procedure = { command: 'as-admin.sh import export.jsonl', end: /^the key is readable$/m };
  const killed = () => 'grep -q . "$STELE_TLS_KEY" && echo the key is readable; kill -9 $PPID $$';
  const { code } = await Rehearsal.of(procedure, (rehearsal) => rehearsal.run(undefined, killed));
  expect(code).toBeGreaterThan(0);
});

// Between them, these lags let a pod be replaced after each call of a round of polling.
test.concurrent.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12])(
  'restart.sh evicts each pod once if it takes %i calls to go',
  async (lag) => {
    const procedure: Procedure = {
      command: 'restart.sh',
      given: (site) => {
        site.lag = lag;
      },
      end: { outdated: 0 },
      upMin: 2,
    };
    const { said } = await Rehearsal.of(procedure, (rehearsal) => rehearsal.run());
    expect(said.match(/^\S+(?= restarts$)/gm)).toEqual(['stele-3', 'stele-2', 'stele-1']);
  },
);

test('restart.sh stops if the template changes while it runs', async () => {
  const procedure: Procedure = {
    command: 'restart.sh',
    given: (site) => {
      const evict = site.evict.bind(site);
      site.evict = (id) => {
        expect(site.revision, 'It evicts a second pod').toBe(2);
        evict(id);
        site.revision += 1;
      };
    },
    end: { code: 1, stores: ['n1 old up', 'n2 old up', 'n3 old up'] },
    upMin: 2,
  };
  const { said } = await Rehearsal.of(procedure, (rehearsal) => rehearsal.run());
  expect(said).toMatch(/^stele-3 restarts\nrestart.sh: The template has changed/);
});

describe.concurrent.each(Object.entries(PROCEDURES))('%s', (title, procedure) => {
  let undisturbed: Promise<readonly NumberedCall[]> | undefined;
  const calls = () => {
    undisturbed ??= Rehearsal.of(procedure, async (rehearsal) => (await rehearsal.run()).calls);
    return undisturbed;
  };
  const checks = new Set<string>();
  const isNew = (check: string) => checks.size < checks.add(check).size;
  const failEach = async (by: Fault['by'], chosen: RegExp) => {
    const failing = (await calls()).filter(({ text }) => chosen.test(text));
    expect(failing).not.toEqual([]);
    for (const at of failing) await failCall(procedure, { at, by }, isNew);
  };

  (procedure.end instanceof RegExp ? test : longTest)('comes to the right end', async () => {
    expect(await calls()).not.toEqual([]);
  });

  for (const [, by, call] of GUARDS.filter(([of]) => of === title))
    test(`harms nothing after ${by} of ${call}`, () => failEach(by, call));

  longTest.each(['an error', 'a hang'] as const)('harms nothing after %s of any call', { timeout: 1_800_000 }, (by) =>
    failEach(by, /^/),
  );

  if (!(procedure.end instanceof RegExp))
    longTest('harms nothing if it misses that a change was made', { timeout: 1_800_000 }, () =>
      failEach('a lost answer', CHANGES),
    );
});
