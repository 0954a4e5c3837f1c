/* Runs the steps of the baseline through stele's own XState machines, to show what those cost by themselves. */
import { createActor } from 'xstate';
import { type AcceptorWork, acceptorMachine } from '../../../src/core/acceptor/acceptor-machine.ts';
import { type ProposerWork, proposerMachine } from '../../../src/core/proposer/proposer-machine.ts';
import { Worker } from '../../../src/core/workers.ts';
import { DEFAULT_SETTINGS } from '../../../src/settings.ts';

export type Save = (block: Buffer) => Promise<void>;

/** Saves blocks when the acceptor's machine says so. Those that arrive during a commit share the next one. */
export function byAcceptorMachine(save: Save): Save {
  const waiting: { readonly block: Buffer; readonly onSaved: () => void }[] = [];
  let saving: typeof waiting = [];
  const work: AcceptorWork = {
    lingerMs: DEFAULT_SETTINGS.lingerMs,
    hasJobs: false,
    get hasUrgentJobs() {
      return waiting.length > 0;
    },
    applyAndSave() {
      saving = waiting.splice(0);
      void save(Buffer.concat(saving.map(({ block }) => block))).then(() => actor.send({ type: 'SAVED' }));
    },
    reply() {
      for (const { onSaved } of saving) onSaved();
    },
    fallSilent: () => undefined,
  };
  const actor = createActor(acceptorMachine, { input: { work } }).start();
  return (block) =>
    new Promise((onSaved) => {
      if (waiting.push({ block, onSaved }) === 1) actor.send({ type: 'URGENT' });
    });
}

const free: Worker<ProposerWork>[] = [];

/** Runs one opening when the proposer's machine says so. */
export function byProposerMachine(collectVotes: () => Promise<unknown>, report: () => void): Promise<void> {
  const worker = free.pop() ?? startWorker();
  const work: ProposerWork = {
    // The baseline never gives up, but sets the timer as stele does.
    phaseTimeoutMs: 3_600_000,
    isOpening: true,
    isBound: true,
    prepare: () => undefined,
    accept: () => void collectVotes().then(() => worker.notify(work, { type: 'ACCEPTED' })),
    report() {
      report();
      worker.release();
    },
  };
  return worker.run(work, { type: 'PROPOSE' });
}

function startWorker(): Worker<ProposerWork> {
  const worker = new Worker('proposer', proposerMachine, free);
  worker.child.attach(createActor(worker.child.logic, { input: worker.child.input }).start());
  return worker;
}
