import { Acceptor } from '../../../../src/node/roles/acceptor/acceptor.ts';
import { DecisionCache } from '../../../../src/node/roles/decision-cache.ts';
import { Learner } from '../../../../src/node/roles/learner.ts';
import type { JournalEnd } from '../../../../src/protocol/learner.ts';
import type { FastAccept } from '../../../../src/protocol/messages.ts';
import type { Rules } from '../../../../src/protocol/rules.ts';
import { contextOf, live } from '../../../support/member/context.ts';
import { settled } from '../../../support/member/manual-clock.ts';
import { ballotOf, proposal } from '../../../support/paxos.ts';

/*
 * A member passes over a part of a peer's journal without reading it, if it holds the fast accepts there. This runs the
 * shipped acceptor and learner through every short history of the peer, and of the member, and pairs them all.
 */

interface Node {
  readonly acceptor: Acceptor;
  readonly learner: Learner;
}
type Event = readonly [story: string, happen: (node: Node) => unknown];

/** A part of a journal, and the registers that it has votes on. */
interface Part {
  readonly from: JournalEnd;
  readonly to: JournalEnd;
  readonly names: readonly string[];
  readonly story: string;
}

const FLOOR = ballotOf(1, 'n2');
const FIRST = fastAcceptOf(1, ['a']);
const SECOND = fastAcceptOf(2, ['b', 'c']);
const OF_LATER_FLOOR = { ...fastAcceptOf(1, ['d']), ballot: ballotOf(2, 'n3') };
const STEPS_MAX = 3;

function fastAcceptOf(number: number, names: readonly string[]): FastAccept {
  return { ballot: FLOOR, number, writes: names.map((name) => ({ name, proposal: proposal(name) })), chosen: [] };
}

const titleOf = ({ number, ballot }: FastAccept) => `opening ${number} of round ${ballot.round}`;
const fastProposes = (fastAccept: FastAccept): Event => [
  `gets ${titleOf(fastAccept)}`,
  ({ acceptor }) => acceptor.askFastAccept('n2', fastAccept, () => undefined),
];
const asked = (story: string, requests: Parameters<Acceptor['ask']>[0]['requests']): Event => [
  story,
  ({ acceptor }) => acceptor.ask({ from: 'n3', requests, respond: () => undefined }),
];

const OF_PEER: readonly Event[] = [
  ...[FIRST, SECOND, OF_LATER_FLOOR].map(fastProposes),
  asked('accepts in a round', [{ type: 'accept', name: 'e', ballot: ballotOf(3), proposal: proposal('e') }]),
  [
    'seals itself, and adopts a vote in one batch with an opening',
    async ({ acceptor }) => {
      await acceptor.seal();
      const held = { accepted: { ballot: FLOOR, proposal: proposal('f') }, decided: false };
      acceptor.askFastAccept('n2', SECOND, () => undefined, true);
      await acceptor.take([{ type: 'adopt', name: 'f', held }]);
    },
  ],
];

const OF_MEMBER: readonly Event[] = [
  ...[FIRST, SECOND].flatMap((fastAccept): Event[] => [
    fastProposes(fastAccept),
    [
      `hears that ${titleOf(fastAccept)} was chosen`,
      ({ learner }) => learner.onChosenNotice({ ...fastAccept, writes: [], chosen: [fastAccept.number] }),
    ],
  ]),
  [`gets ${titleOf(SECOND)} chosen itself`, ({ learner }) => learner.onOwnChosen(SECOND)],
  asked('promises a higher round for one write', [{ type: 'prepare', name: 'b', ballot: ballotOf(3) }]),
];

/** Returns the number of pairs, how many of them let the member pass over votes, and the first that lets it miss one. */
export async function searchFastAccepts(rules: Partial<Rules> = {}) {
  const parts = new Map<string, Part>();
  for (const history of historiesOf(OF_PEER, STEPS_MAX)) {
    for (const part of await partsOf(history, rules)) parts.set(JSON.stringify({ ...part, story: '' }), part);
  }
  let [pairs, passed] = [0, 0];
  for (const history of historiesOf(OF_MEMBER, STEPS_MAX + 1)) {
    const { learner, store, context } = await run(history, rules);
    for (const { from, to, names, story } of parts.values()) {
      pairs += 1;
      if (!context.rules.mayPassOver(from, to, learner.held.has.bind(learner.held))) continue;
      passed += 1;
      const missed = names.find((name) => store.recall(name) === undefined);
      if (missed === undefined) continue;
      return {
        pairs,
        passed,
        story: [`the peer ${story}`, `the member ${storyOf(history)}`, `it passes over ${missed}`],
      };
    }
  }
  return { pairs, passed, story: [] };
}

async function partsOf(history: readonly Event[], rules: Partial<Rules>): Promise<readonly Part[]> {
  const { ends, store } = await run(history, rules);
  const to = ends.at(-1) as JournalEnd;
  const parts: Part[] = [];
  for (const from of ends.filter(({ commit }) => commit < to.commit)) {
    const saved: string[] = [];
    for (let commit = from.commit; commit < to.commit;) {
      const page = await store.savedAfter(commit);
      saved.push(...page.names);
      commit = page.upTo;
    }
    const names = [...(await store.load(saved))].flatMap(([name, { accepted }]) => (accepted ? [name] : []));
    parts.push({ from, to, names, story: storyOf(history) });
  }
  return parts;
}

async function run(history: readonly Event[], rules: Partial<Rules>) {
  const { context, store } = contextOf({ rules });
  const learner = new Learner(context, new DecisionCache(1_000));
  const acceptor = new Acceptor(context, learner);
  live(context, acceptor.child);
  const ends = [acceptor.journalEnd];
  for (const [, happen] of history) {
    await happen({ acceptor, learner });
    await settled();
    ends.push(acceptor.journalEnd);
  }
  return { context, store, learner, ends };
}

/** Lists the sequences of events up to a length, the shortest first. */
function historiesOf(events: readonly Event[], lengthMax: number): readonly (readonly Event[])[] {
  if (lengthMax === 0) return [[]];
  const longer = historiesOf(events, lengthMax - 1).flatMap((history) => events.map((event) => [...history, event]));
  return [[], ...longer].sort((a, b) => a.length - b.length);
}

function storyOf(history: readonly Event[]): string {
  return history.map(([story]) => story).join(', ');
}

export const FAST_ACCEPT_CONTROLS: readonly { readonly title: string; readonly rules: Partial<Rules> }[] = [
  {
    title: 'a fast accept that is held although a write of it was rejected',
    rules: { isHeld: (_, marked) => marked > 0 },
  },
  {
    title: 'a part with other votes than fast accepts, passed over',
    rules: { mayPassOver: (from, to, holds) => holds(to.incarnation, from.opening + 1, to.opening) },
  },
];
