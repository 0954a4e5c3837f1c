import { earlier } from '../live/earlier.ts';

/** Lists the first registers that were decided before the page was opened. */
export function Earlier() {
  const { registers = [], hasMore, problem } = earlier.value ?? {};
  if (registers.length === 0 && problem === undefined) return null;
  return (
    <section class="earlier" aria-labelledby="earlier-title">
      <h2 id="earlier-title">Written before this page was first opened</h2>
      <ul>
        {registers.map(({ register, value }) => (
          <li key={register}>
            <span class="what">{register}</span> <b>{value || '(empty)'}</b>
          </li>
        ))}
      </ul>
      {hasMore && <p class="empty">These are the first by name. “stele list” prints all.</p>}
      {problem !== undefined && <p class="empty">{problem}</p>}
    </section>
  );
}
