import { BadInputError } from '../../common/contract/errors.ts';
import { cursorOf } from '../../common/contract/list-cursor.ts';
import { problemWithName } from '../../common/contract/names.ts';
import type { ListOptions } from '../options.ts';
import { type Page, Pages, type PagesOptions } from './pages.ts';

/** Lists the names of decided registers in order. Nothing is sent before the first name is asked for. */
export function listNames(client: PagesOptions, pattern: string, options: ListOptions): AsyncGenerator<string, void> {
  return namesIn(new Pages(client, pattern, options), options);
}

/** @throws BadInputError for an invalid `limit` or `after`. */
export function assertRange(limit: number | undefined, after: string | undefined): void {
  if (limit !== undefined && !(Number.isSafeInteger(limit) && limit >= 1)) {
    const given = typeof limit === 'number' ? limit : `of type ${typeof limit}`;
    throw new BadInputError(`The option limit is ${given}. It must be a whole number, 1 or more.`);
  }
  const problem = after === undefined ? undefined : problemWithName(after);
  if (problem !== undefined) throw new BadInputError(`The option after is not a name. ${problem}`);
}

/** Yields the names of each page while the next one is on its way. */
async function* namesIn(pages: Pages, { after, limit }: ListOptions): AsyncGenerator<string, void> {
  let left = limit;
  const request = (cursor: string | undefined) => {
    const page = pages.get(cursor, left);
    // The caller may leave the loop before it reads the page.
    page.catch(() => undefined);
    return page;
  };
  for (let coming: Promise<Page> | undefined = request(after && cursorOf(after)); coming !== undefined;) {
    const page: Page = await coming;
    const names = page.names.slice(0, left);
    if (left !== undefined) left -= names.length;
    coming = page.after === undefined || left === 0 ? undefined : request(page.after);
    yield* names;
  }
}
