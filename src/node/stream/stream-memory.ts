import type { Sighting, Sightings } from '../../common/stream-ports.ts';
import { NOWHERE, type PositionFile, type StreamPosition } from './position.ts';

/**
 * Remembers across restarts that the cluster has a stream, in the file of the keeper's position. NATS gives the same
 * answer for a JetStream that is out of reach as for none at all, so only this memory tells them apart.
 */
export class StreamMemory implements PositionFile, Sightings {
  readonly #file: PositionFile;
  readonly #loaded: Promise<void>;
  #position: StreamPosition | undefined;
  #sighting: Sighting | undefined;

  constructor(file: PositionFile) {
    this.#file = file;
    this.#loaded = file.read().then((position) => {
      this.#position = position;
      // A saved position may lack the sighting. If it names a stream, the member has seen one.
      this.#sighting = position?.sighting ?? (position?.created ? {} : undefined);
    });
  }

  async read(): Promise<StreamPosition | undefined> {
    await this.#loaded;
    return this.#position;
  }

  write(position: StreamPosition): Promise<void> {
    this.#position = position;
    return this.#file.write({ ...position, sighting: this.#sighting });
  }

  async recall(): Promise<Sighting | undefined> {
    await this.#loaded;
    return this.#sighting;
  }

  async remember(sighting: Sighting | undefined): Promise<void> {
    await this.#loaded;
    if (JSON.stringify(sighting) === JSON.stringify(this.#sighting)) return;
    this.#sighting = sighting;
    await this.write((sighting && this.#position) ?? NOWHERE);
  }
}
