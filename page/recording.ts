/* A recording is what the page draws. A cluster writes the same format: see `formats/recording.ts`. */
export type * from '../src/formats/recording.ts';
