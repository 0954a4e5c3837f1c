import { MISTAKES } from '../simulated/mistakes.ts';
import type { ScenarioRun } from '../simulated/run.ts';
import { CHAPTERS, SCENARIOS } from '../simulated/scenarios.ts';
import { hrefOf } from './href-of.ts';

const SECTIONS = [
  ...CHAPTERS.map(({ title, scenarios }) => ({
    title,
    runs: scenarios.map(({ id, title }) => ({ title, scenario: id, mistake: undefined })),
  })),
  {
    title: 'One rule is wrong on purpose',
    runs: MISTAKES.map(({ id, title, scenario }) => ({ title, scenario, mistake: id })),
  },
];

/** Lists all that can be seen, and says where the reader is. */
export function Contents({ run }: { readonly run: ScenarioRun }) {
  const place = SCENARIOS.findIndex(({ id }) => id === run.scenario);
  const { title } = MISTAKES.find(({ id }) => id === run.mistake) ?? SCENARIOS[place] ?? {};
  return (
    <header>
      <h2>{title}</h2>
      <a href={hrefOf({ ...run, seed: run.seed + 1 })}>Try other random delays</a>
      <details>
        <summary>
          All {SCENARIOS.length} stories, and {MISTAKES.length} planted mistakes
        </summary>
        {SECTIONS.map((section) => (
          <nav key={section.title} aria-label={section.title}>
            <h3>{section.title}</h3>
            {section.runs.map(({ title, scenario, mistake }) => (
              <a
                key={title}
                href={hrefOf({ scenario, mistake, seed: 1 })}
                aria-current={scenario === run.scenario && mistake === run.mistake ? 'page' : undefined}
              >
                {title}
              </a>
            ))}
          </nav>
        ))}
      </details>
    </header>
  );
}
