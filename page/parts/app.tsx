import type { ComponentChildren } from 'preact';
import { useEffect } from 'preact/hooks';
import { summaryOf } from '../drawing/wording.ts';
import { listenForKeys } from '../playing/keys.ts';
import type { Player } from '../playing/player.ts';
import { FIRST_RUN } from '../simulated/address.ts';
import { CLUSTER_HREF, hrefOf } from '../tour/href-of.ts';
import { Actions } from './actions.tsx';
import { Calls } from './calls.tsx';
import { Details } from './details.tsx';
import { Earlier } from './earlier.tsx';
import { Feed } from './feed.tsx';
import { Help } from './help.tsx';
import { Latest } from './latest.tsx';
import { Numbers } from './numbers.tsx';
import { OrderPicture } from './order.tsx';
import { Scene } from './scene.tsx';
import { Terms } from './terms.tsx';
import { Transport } from './transport.tsx';
import { Verdict } from './verdict.tsx';
import { view } from './view.ts';
import { WriteForm } from './write-form.tsx';

/** @param guide what explains the recording, above the picture. */
export function App({ player, guide }: { readonly player: Player; readonly guide?: ComponentChildren }) {
  useEffect(() => listenForKeys(player), [player]);
  useEffect(() => play(player), [player]);
  const { picture, notice } = view;
  return (
    <>
      <Top player={player} />
      <main>
        {guide}
        <div class="theatre">
          <Verdict player={player} />
          {picture.value === 'stones' ? <Scene player={player} /> : <OrderPicture player={player} />}
          <Calls player={player} />
          <Transport player={player} />
        </div>
        <aside>
          <WriteForm player={player} />
          <p class="notice" role="status">
            {notice.value}
          </p>
          <Actions player={player} />
          <Details player={player} />
          {player.isLive && <Latest player={player} />}
          {player.isLive && <Earlier />}
          <Feed player={player} />
          <Numbers player={player} />
        </aside>
        <Terms player={player} />
      </main>
      <Help source={player.source} />
    </>
  );
}

function Top({ player }: { readonly player: Player }) {
  const { picture, isHelpOpen } = view;
  const lostSince = player.lostSince.value;
  return (
    <header class="top">
      <h1>stele</h1>
      {lostSince === undefined ? (
        <p>
          {player.isLive ? 'A running cluster' : 'A simulated cluster'}: {summaryOf(player.present.value)}
        </p>
      ) : (
        <p role="alert">
          The connection to stele is lost, since {lostSince.toLocaleTimeString()}. If you start it again, open the new
          address that it prints.
        </p>
      )}
      {player.isLive && <a href={hrefOf(FIRST_RUN)}>Paxos, step by step</a>}
      {!player.isLive && CLUSTER_HREF !== undefined && <a href={CLUSTER_HREF}>Back to the cluster</a>}
      <fieldset class="switch">
        <legend class="hidden">Picture</legend>
        {(['stones', 'order'] as const).map((one) => (
          <button
            key={one}
            type="button"
            aria-pressed={picture.value === one}
            onClick={() => {
              picture.value = one;
            }}
          >
            {one === 'stones' ? 'Stones' : 'Order'}
          </button>
        ))}
      </fieldset>
      <button
        type="button"
        class="icon"
        aria-label="Help"
        onClick={() => {
          isHelpOpen.value = true;
        }}
      >
        ?
      </button>
    </header>
  );
}

/** Moves the player on with each picture of the screen. */
function play(player: Player): () => void {
  let beforeMs = performance.now();
  let request = requestAnimationFrame(function next(nowMs) {
    // A page in the background gets no pictures, and should not race afterwards.
    player.tick(Math.min(100, Math.max(0, nowMs - beforeMs)));
    beforeMs = nowMs;
    request = requestAnimationFrame(next);
  });
  return () => cancelAnimationFrame(request);
}
