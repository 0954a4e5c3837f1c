import { useEffect, useRef } from 'preact/hooks';
import type { Source } from '../source.ts';
import { view } from './view.ts';

const KEYS = [
  ['Space', 'play or pause'],
  ['← →', 'one event back or on'],
  ['[ ]', 'slower or faster'],
  ['L', 'go to the present, and follow it'],
  ['Esc', 'close the details'],
  ['?', 'this help'],
] as const;

/** Explains the picture, and what is true of it and what is not. */
export function Help({ source }: { readonly source: Source }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const isOpen = view.isHelpOpen.value;
  useEffect(() => {
    if (isOpen) dialog.current?.showModal();
    else dialog.current?.close();
  }, [isOpen]);
  const close = () => {
    view.isHelpOpen.value = false;
  };
  return (
    <dialog ref={dialog} onClose={close} aria-labelledby="help-title">
      <header>
        <h2 id="help-title">How to read the picture</h2>
        <button type="button" class="icon" aria-label="Close the help" onClick={close}>
          <svg viewBox="0 0 16 16" aria-hidden="true">
            <path d="M4 4l8 8M12 4l-8 8" />
          </svg>
        </button>
      </header>
      <p>
        Each stone is a <b>member</b>, and shows what is on its disk for one register. A <b>dashed</b> value is
        accepted. A <b>full</b> one is decided, and the member knows it. Messages fly above: square ones ask, round ones
        answer.
      </p>
      <p>
        A value is <b>decided</b> once a majority has accepted it at one ballot. Two majorities always share a member.
        Whoever comes later asks a majority first, hears of the value from that member, and proposes the same one.
      </p>
      <dl class="keys">
        {KEYS.map(([key, does]) => (
          <div key={key}>
            <dt>
              <kbd>{key}</kbd>
            </dt>
            <dd>{does}</dd>
          </div>
        ))}
      </dl>
      <h3>What is true of it</h3>
      <ul>
        {source.header.notes.map((note) => (
          <li key={note}>{note}</li>
        ))}
        <li>No gap between two events takes more than a second here, however long it was.</li>
      </ul>
    </dialog>
  );
}
