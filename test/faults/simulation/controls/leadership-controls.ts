import { RULES } from '../../../../src/protocol/rules.ts';
import { CALM, type Control } from './control.ts';

/** Mistakes with who takes the clients' writes, and with what one that leads in place of the home may do. */
export const LEADERSHIP_CONTROLS: readonly Control[] = [
  {
    name: 'an acting leader that fast-proposes in round 0',
    rules: { isHome: () => true },
    faults: { ...CALM, homeAwayMeanMs: 1_000 },
  },
  {
    // Its own acceptor refuses what it fast-proposes then, so that nothing comes of it but a checker's word.
    name: 'a home that fast-proposes a register that its own store knows from an acting leader’s round',
    rules: {
      mayFastPropose: (state, isFastProposed) => !isFastProposed && (state === undefined || state.promised.round > 0),
    },
    faults: { straysShare: 0.3 },
  },
  {
    name: 'an acting leader that never steps back',
    rules: {
      mustActAsLeader: (ahead, isActingLeader) => isActingLeader || RULES.mustActAsLeader(ahead, isActingLeader),
    },
    faults: { homeAwayMeanMs: 1_000 },
  },
  { name: 'a member that never acts as leader', rules: { mustActAsLeader: () => false } },
  { name: 'a home that takes the writes though it hears nobody', rules: { mayTakeWrites: () => true } },
];
