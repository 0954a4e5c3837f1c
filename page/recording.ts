/* A recording is what the page draws. A cluster writes the same format: see `common/formats/recording.ts`. */
export type * from '../src/common/formats/recording.ts';
