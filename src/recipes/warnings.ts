/** Bounds the memory and the noise of a program that earns a warning for each of very many names. */
const WARNINGS_MAX = 1_000;
const given = new Set<string>();

/** Warns of a likely mistake that must not stop the program, once for each sentence. Browsers use the console. */
export function warnOnce(sentence: string): void {
  if (given.has(sentence) || given.size >= WARNINGS_MAX) return;
  given.add(sentence);
  if (typeof globalThis.process?.emitWarning === 'function') process.emitWarning(sentence, 'SteleWarning');
  else console.warn(sentence);
}
