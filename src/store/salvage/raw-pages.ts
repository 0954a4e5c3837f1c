import { existsSync } from 'node:fs';
import { logOf } from '../files.ts';
import { FRAME_HEADER_BYTES, HEADER_BYTES } from '../wal/log-frames.ts';
import { type Overlay, overlayOf } from './log-overlay.ts';
import { pageBytesOf } from './page-size.ts';
import { RawFile } from './raw-file.ts';

/**
 * The pages of a database and of its write-ahead log, read without SQLite: it gives up a whole table for one bad page
 * above its rows, and the whole file for a bad first page.
 *
 * A slot is a place that holds a version of a page. Those of the file come first, then those of the log.
 */
export class RawPages {
  readonly pageBytes: number;
  readonly slotCount: number;
  readonly #file: RawFile;
  readonly #log: RawFile | undefined;
  readonly #overlay: Overlay;
  readonly #filePages: number;
  readonly #frameBytes: number;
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
    this.pageBytes = pageBytesOf(this.#file);
    this.#frameBytes = FRAME_HEADER_BYTES + this.pageBytes;
    this.#overlay = overlayOf(this.#log, this.#frameBytes);
    this.#filePages = Math.floor(this.#file.size / this.pageBytes);
    this.slotCount = this.#filePages + Math.floor((this.#log?.size ?? 0) / this.#frameBytes);
  }

  /** See `Overlay.isSound`. */
  get isLogSound(): boolean {
    return this.#overlay.isSound;
  }

  /** Whether the log is missing, or has no frame. */
  get isLogEmpty(): boolean {
    return this.slotCount === this.#filePages;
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
    return frame === undefined ? this.slotInFileOf(number) : this.#filePages + frame;
  }

  /** Finds the version of a page in the file, whatever the log has. */
  slotInFileOf(number: number): number | undefined {
    return number >= 1 && number <= this.#filePages ? number - 1 : undefined;
  }

  /** Reads the page in a slot. Undefined if there is none, or the disk fails. */
  read(slot: number | undefined): Buffer | undefined {
    if (slot === undefined) return undefined;
    if (this.#last?.slot !== slot) {
      const frame = slot - this.#filePages;
      const page =
        frame < 0
          ? this.#file.read(slot * this.pageBytes, this.pageBytes)
          : this.#log?.read(HEADER_BYTES + frame * this.#frameBytes + FRAME_HEADER_BYTES, this.pageBytes);
      this.#last = { slot, page };
    }
    return this.#last.page;
  }

  close(): void {
    this.#file.close();
    this.#log?.close();
  }
}
