import { removeRestoreDraft } from './drafts.ts';
import { storeFileOf } from './files.ts';
import { Database } from './sqlite/database.ts';

/**
 * Deletes the draft that a restore of an earlier release has left, which was beside the directory of the store. An
 * operator may have chosen the same name for the directory of a member, so a store that has run is left alone.
 */
export async function removeEarlierDraft(directory: string): Promise<void> {
  const draft = `${directory}.restoring`;
  // A half-written draft cannot be read.
  if (!(await hasRun(storeFileOf(draft)).catch(() => false))) removeRestoreDraft(draft);
}

async function hasRun(file: string): Promise<boolean> {
  const database = await Database.openToRead(file);
  try {
    // A restore opens its draft once, and never enrols it.
    return (await database.all('SELECT 1 FROM identity WHERE incarnation > 1 OR enrolled')).length > 0;
  } finally {
    await database.close();
  }
}
