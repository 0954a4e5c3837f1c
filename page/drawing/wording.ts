import { majority } from '../../src/protocol/quorum.ts';
import type { RecordedMessage } from '../recording.ts';
import type { Picture } from './sum.ts';

/** Recordings have types of their own for an accept without a prepare, and for its answer. */
const NAMES: Readonly<Record<string, string>> = { open: 'accept', opened: 'accepted' };

/** Names a message as the manual does. */
export function nameOf({ type }: RecordedMessage): string {
  return NAMES[type] ?? type;
}

/** Shortens a text to a number of characters. */
export function clipped(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, Math.max(1, Math.floor(lengthMax) - 1))}…` : text;
}

/** Says how many members serve, and whether that is enough. */
export function summaryOf({ serving, voters, hasMajority }: Picture): string {
  if (hasMajority === undefined) return 'no member reports';
  return `${serving} of ${voters} members serve${hasMajority ? '' : ', no majority'}`;
}

/** Says how far the selected register has come. The text follows the value, if there is one. */
export function verdictOf(picture: Picture, register: string | undefined): { value?: string; text: string } {
  const { violation, decided, hasMajority } = picture;
  if (violation) return { text: `A guarantee is broken: ${violation.property}. ${violation.detail}` };
  if (decided !== undefined) return { value: decided, text: 'is decided. No other value ever will be.' };
  const progress = register === undefined ? { text: 'The next write or read is shown here.' } : progressOf(picture);
  if (hasMajority !== false) return progress;
  return { ...progress, text: `${progress.text} No majority serves, so nothing can be decided now.` };
}

function progressOf({ members, voters }: Picture): { value?: string; text: string } {
  const accepted = members.flatMap(({ votes, held }) => (votes && held?.accepted) || []);
  const alike = Map.groupBy(accepted, ({ ballot, value }) => JSON.stringify([ballot, value]));
  const [most = []] = [...alike.values()].sort((a, b) => b.length - a.length);
  const [first] = most;
  if (first === undefined) return { text: 'No member has reported a value.' };
  const home = first.ballot === '0' ? ', the home among them' : '';
  const needs = `To be decided it needs ${majority(voters)}${home}.`;
  return { value: first.value, text: `is accepted by ${most.length} of ${voters}. ${needs}` };
}
