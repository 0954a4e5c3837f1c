import type { Player } from '../playing/player.ts';
import type { Action, Answer } from '../recording.ts';
import { view } from './view.ts';

/** Does an action. Shows a notice if it fails, and then resolves without an answer. */
export async function act(player: Player, action: Action): Promise<Answer | undefined> {
  // A cluster acts in the present, and the reader wants to see it from its beginning.
  if (player.isLive) player.follow();
  view.notice.value = undefined;
  try {
    const answer = await player.source.act(action, player.atMs.value);
    if (!player.isLive) player.isPlaying.value = true;
    return answer;
  } catch (error) {
    view.notice.value = error instanceof Error ? error.message : String(error);
    return undefined;
  }
}
