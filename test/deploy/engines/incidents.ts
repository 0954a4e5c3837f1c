import assert from 'node:assert/strict';
import { acceptingLoss, commandsBelow } from '../../docs/commands.ts';
import { readPage } from '../../docs/page.ts';
import { type Deployed, type Id, MEMBERS, OPERATIONS, RUNBOOK, step } from './deployed.ts';
import { after, until } from './shell.ts';

/** Gives a cluster faults, and follows the runbook after each. It rejects if a command fails, or a register is lost. */
export async function goThroughIncidents(deployed: Deployed): Promise<void> {
  const { name, runFor, crash, loseDisk, inStore, untilRefused } = deployed;
  const operator = operatorOf(deployed);
  const { operate, follow, control, write, untilWhole, unfollowed } = operator;
  await step('First', async () => {
    await write();
    await untilWhole();
    assert.match(await follow(RUNBOOK, 'First'), /quorum: yes/);
    assert.match(await runFor(['n3'], control('log')), /serving/);
  });
  if (crash !== undefined) {
    await step('a killed member is restarted', async () => {
      await crash('n1');
      await write();
      await untilWhole();
    });
  }
  await step('One member is down', async () => {
    await runFor(['n3'], control('stop'));
    await write();
    await runFor(['n3'], control('start'));
    await untilWhole();
    assert.match(await follow(RUNBOOK, 'One member is down'), /^n2 +serving, the home/m);
  });
  await step('Back up and restore', () => follow(OPERATIONS, 'Back up and restore'));
  const replaceStore = async () => {
    await untilRefused('n3');
    await write();
    await follow(RUNBOOK, 'A disk is lost', ['n3']);
    await untilWhole();
  };
  await step('A disk is lost: on a new disk', async () => {
    await loseDisk('n3');
    await replaceStore();
  });
  await step('A disk is lost: beside a damaged store', async () => {
    await runFor(['n3'], control('stop'));
    await inStore('n3', 'dd if=/dev/zero of=stele.sqlite bs=4096 count=1 conv=notrunc');
    await runFor(['n3'], control('start'));
    await follow(RUNBOOK, 'A store is damaged');
    await replaceStore();
  });
  await step('A mark is stuck', async () => {
    await operate('stele retire pay --keep 7d --yes');
    await follow(RUNBOOK, 'A mark is stuck');
  });
  await step('The stream is behind, lost or short', async () => {
    await operate('stele stream create');
    assert.match(await follow(RUNBOOK, 'The stream is behind, lost or short'), /is complete/);
  });
  await step('Most members are lost: only the stream has the last write', async () => {
    await runFor(['n3'], control('stop'));
    await write();
    await operate('stele stream repair');
    for (const id of ['n1', 'n2'] as const) await runFor([id], control('stop').replace('n3', id));
    for (const id of ['n1', 'n2'] as const) await loseDisk(id);
    await runFor(['n3'], control('start'));
    await until(operate, 'stele status || true', /^n3 +(joining|serving)/m);
    assert.match(await follow(RUNBOOK, 'Most members are lost', MEMBERS, acceptingLoss), /^whole: /m);
    await untilWhole();
  });
  await step('Every store is damaged', () => salvageStores(deployed, operator));
  for (const [title, run] of Object.entries(deployed.ownSteps({ write, untilWhole }))) await step(title, run);
  await step('Compare the members', () => follow(OPERATIONS, 'Compare the members'));
  assert.deepEqual(unfollowed(), [], `No step follows these entries of the runbook with ${name}.`);
}

/** Damages a different register in each store, so that only the stores together have them all. */
async function salvageStores(deployed: Deployed, operator: ReturnType<typeof operatorOf>): Promise<void> {
  const { runFor, inStore, copyStore } = deployed;
  const { operate, follow, control, write, written, untilWhole } = operator;
  for (const _ of MEMBERS) await write();
  await untilWhole();
  for (const [index, id] of MEMBERS.entries()) {
    await runFor([id], control('stop').replace('n3', id));
    await inStore(
      id,
      `offsets=$(grep -aboF '"${written.at(-1 - index)}"' stele.sqlite | cut -d: -f1); test -n "$offsets"
      for at in $offsets; do dd if=/dev/zero of=stele.sqlite bs=1 seek=$at count=8 conv=notrunc; done`,
    );
    await copyStore?.(id);
  }
  const said = await follow(RUNBOOK, 'Every store is damaged', MEMBERS, acceptingLoss);
  for (const id of MEMBERS) assert.match(said, new RegExp(`The store in \\S*old-${id} is damaged`));
  await untilWhole();
  assert.match(await operate('stele stream repair && stele stream verify'), /^whole: /m);
}

function operatorOf({ name, operator, writer, runFor }: Deployed) {
  const blocksOf = (page: string, heading: string) =>
    commandsBelow(page, heading).filter(({ of }) => of === undefined || of === name);
  const operate = after(blocksOf(RUNBOOK, 'First')[0]?.text ?? '', operator);
  const written: string[] = [];
  // Only the operator of systemd reaches the directories of members, so that entry is one of its own steps.
  const followed = new Set(['From directories']);
  return {
    operate,
    written,

    /** Runs the blocks below a heading. Those for this deployment run for the given members, if any. */
    async follow(page: string, heading: string, ids?: readonly Id[], edit = (text: string) => text): Promise<string> {
      followed.add(heading);
      let said = '';
      for (const { of, text } of blocksOf(page, heading))
        said += await (of && ids ? runFor(ids, edit(text)) : operate(edit(text)));
      return said;
    },

    /** Returns a command of the runbook's first table, which is for n3. */
    control(row: 'log' | 'start' | 'stop'): string {
      const cells = new RegExp(`^\\| ${row} \\| \`(.+?)\` \\| \`(.+?)\``, 'm').exec(readPage(RUNBOOK));
      return cells?.[name === 'systemd' ? 1 : 2] ?? assert.fail(`${RUNBOOK} has no row "${row}"`);
    },

    async write(): Promise<void> {
      const register = `orders.step-${written.length}`;
      await until(writer, `stele write ${register} '"${register}"' --op-id first`, /^won: /m);
      written.push(register);
    },

    async untilWhole(): Promise<void> {
      await until(operate, 'stele status', /quorum: yes, 3 of 3 members up/);
      const said = await operate("stele export 'orders.*'");
      for (const register of written)
        assert(said.includes(`"value":"${register}","opId":"first"`), `${register} is lost:\n${said}`);
    },

    unfollowed: () =>
      Array.from(readPage(RUNBOOK).matchAll(/^#+ (.*)$/gm), ([, heading = '']) => heading).filter(
        (heading) => !followed.has(heading) && blocksOf(RUNBOOK, heading).length > 0,
      ),
  };
}
