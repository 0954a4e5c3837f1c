/*
 * Lists from members of release 0.1.4. They list in no order, know no limit, and refuse a name in the field `after`.
 */

import { RefusedError } from '../../contract/errors.ts';
import { isRefused, type Page, type Pages } from './pages.ts';

/** The number of times that a page is asked for before all members are taken to run that release. */
const ATTEMPTS = 8;

/**
 * Requests a page in order. If only members of release 0.1.4 answer, it collects their whole list, and returns the
 * rest of it as one page.
 * @param cursor the `after` of the request. It is never undefined, so that no such member answers with a page.
 * @param last the last name that the caller has, or the empty string.
 */
export async function orderedPage(pages: Pages, cursor: string, last: string, limit?: number): Promise<Page> {
  for (;;) {
    for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
      const page = await pages.get(cursor, limit).catch(unlessOtherRelease);
      if (page !== undefined) return page;
    }
    const names = await wholeList(pages);
    if (names !== undefined) return { names: [...names].filter((name) => name > last).sort(), after: undefined };
  }
}

/** Returns undefined if a member could not continue the list. */
async function wholeList(pages: Pages): Promise<ReadonlySet<string> | undefined> {
  const names = new Set<string>();
  let page: Page | undefined = await pages.get(undefined).catch(explainRefusal);
  for (; page !== undefined; page = await pages.get(page.after).catch(unlessOtherRelease)) {
    for (const name of page.names) names.add(name);
    if (page.after === undefined) return names;
  }
  return undefined;
}

function unlessOtherRelease(error: unknown): undefined {
  if (!isRefused(error, 400, 410)) throw error;
}

/** Explains a 400. The request is well-formed, so the member is too old to know lists. */
function explainRefusal(cause: unknown): never {
  const what =
    'The registers were not listed: a member runs an earlier release of stele, which has no lists. Upgrade it.';
  throw isRefused(cause, 400) ? new RefusedError(503, what, cause) : cause;
}
