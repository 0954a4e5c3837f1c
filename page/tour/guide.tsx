import { MISTAKES } from '../simulated/mistakes.ts';
import type { ScenarioRun } from '../simulated/run.ts';
import { SCENARIOS } from '../simulated/scenarios.ts';
import { Contents } from './contents.tsx';
import { hrefOf } from './href-of.ts';
import type { ReadingPlayer } from './reading-player.ts';

interface GuideProps {
  readonly player: ReadingPlayer;
  readonly run: ScenarioRun;
  /** Why it is this story, if the reader asked for something else. */
  readonly why: string | undefined;
}

/** Tells the story of a scenario sentence by sentence, and leads on to the next one. */
export function Guide({ player, run, why }: GuideProps) {
  const { sentences, told: step } = player;
  const mistake = MISTAKES.find(({ id }) => id === run.mistake);
  const text = sentences.find((sentence) => sentence.step === step)?.text;
  return (
    <section class="guide" aria-label="The story">
      <p class="notice">{why}</p>
      <Contents run={run} />
      {mistake !== undefined && <p class="planted">One rule is wrong on purpose.</p>}
      <p class="sentence" aria-live="polite">
        {text}
      </p>
      <nav class="steps" aria-label="Steps of the story">
        <button type="button" disabled={step <= 1} onClick={() => player.tell(step - 1)}>
          Back
        </button>
        <ol>
          {sentences.map((sentence) => (
            <li key={sentence.step}>
              <button
                type="button"
                aria-label={`Sentence ${sentence.step}`}
                aria-current={sentence.step === step ? 'step' : undefined}
                onClick={() => player.tell(sentence.step)}
              >
                {sentence.step}
              </button>
            </li>
          ))}
        </ol>
        {step < sentences.length ? (
          <button type="button" class="next" onClick={() => player.tell(step + 1)}>
            Next
          </button>
        ) : (
          <Onward run={run} />
        )}
      </nav>
      {mistake === undefined && <Doubts run={run} />}
    </section>
  );
}

/** Leads to the next scenario, or from a mistake back to the rules as they are. */
function Onward({ run }: { readonly run: ScenarioRun }) {
  const next = SCENARIOS[SCENARIOS.findIndex(({ id }) => id === run.scenario) + 1] ?? SCENARIOS[0];
  if (next === undefined) return null;
  const { scenario, seed, mistake } = run;
  if (mistake !== undefined) {
    return (
      <a class="next" href={hrefOf({ scenario, seed })}>
        Mend it
      </a>
    );
  }
  return (
    <a class="next" href={hrefOf({ scenario: next.id, seed: 1 })} title={next.title}>
      Next story
    </a>
  );
}

/** Offers the mistakes that show in this scenario. */
function Doubts({ run: { scenario, seed } }: { readonly run: ScenarioRun }) {
  const mistakes = MISTAKES.filter((mistake) => mistake.scenario === scenario);
  if (mistakes.length === 0) return null;
  return (
    <p class="doubts">
      See it break:{' '}
      {mistakes.map(({ id, title }) => (
        <a key={id} href={hrefOf({ scenario, seed, mistake: id })}>
          {title}
        </a>
      ))}
    </p>
  );
}
