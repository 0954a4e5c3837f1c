import { readdir, readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';

/** Lists the files below a directory that contain a text, by their relative paths. */
export async function filesWith(directory: string, text: string): Promise<string[]> {
  const found: string[] = [];
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    // A running process may have removed the file meanwhile.
    const bytes = entry.isFile() ? await readFile(path).catch(() => undefined) : undefined;
    if (bytes?.includes(text)) found.push(relative(directory, path));
  }
  return found.sort();
}
