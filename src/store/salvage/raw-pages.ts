import { existsSync } from 'node:fs';
import { logOf } from '../files.ts';
import { FRAME_HEADER_BYTES, HEADER_BYTES } from '../log/log-frames.ts';
import { FRAME_BYTES, type Overlay, overlayOf, PAGE_BYTES } from './log-overlay.ts';
import { RawFile } from './raw-file.ts';

/**
 * The pages of a database and of its write-ahead log, read without SQLite: it gives up a whole table for one bad page
 * above its rows, and the whole file for a bad first page.
 *
 * A slot is a place that holds a version of a page. Those of the file come first, then those of the log.
 */
export class RawPages {
  readonly slotCount: number;
  readonly #file: RawFile;
  readonly #log: RawFile | undefined;
  readonly #overlay: Overlay;
  readonly #filePages: number;
  /** The slot that was read last, because a page can have many rows. */
  #last: { readonly slot: number; readonly page: Buffer | undefined } | undefined;

  constructor(file: string) {
    this.#file = new RawFile(file);
    try {
      this.#log = existsSync(logOf(file)) ? new RawFile(logOf(file)) : undefined;
    } catch (error) {
      this.#file.close();
      throw error;
    }
    this.#overlay = overlayOf(this.#log);
    this.#filePages = Math.floor(this.#file.size / PAGE_BYTES);
    this.slotCount = this.#filePages + Math.floor((this.#log?.size ?? 0) / FRAME_BYTES);
  }

  /** See `Overlay.isSound`. */
  get isLogSound(): boolean {
    return this.#overlay.isSound;
  }

  /** Lists the slot of each page. If the log is not sound, it lists all slots: any version may be the last good one. */
  *slots(): Generator<number> {
    const { isSound, pages = this.#filePages } = this.#overlay;
    for (let at = 0; at < (isSound ? pages : this.slotCount); at += 1) {
      const slot = isSound ? this.slotOf(at + 1) : at;
      if (slot !== undefined) yield slot;
    }
  }

  /** Finds the latest version of a page. Pages are numbered from 1. */
  slotOf(number: number): number | undefined {
    const frame = this.#overlay.frames.get(number);
    if (frame !== undefined) return this.#filePages + frame;
    return number >= 1 && number <= this.#filePages ? number - 1 : undefined;
  }

  /** Reads the page in a slot. Undefined if there is none, or the disk fails. */
  read(slot: number | undefined): Buffer | undefined {
    if (slot === undefined) return undefined;
    if (this.#last?.slot !== slot) {
      const frame = slot - this.#filePages;
      const page =
        frame < 0
          ? this.#file.read(slot * PAGE_BYTES, PAGE_BYTES)
          : this.#log?.read(HEADER_BYTES + frame * FRAME_BYTES + FRAME_HEADER_BYTES, PAGE_BYTES);
      this.#last = { slot, page };
    }
    return this.#last.page;
  }

  close(): void {
    this.#file.close();
    this.#log?.close();
  }
}
