/** Warns of a likely mistake that must not stop the program. Browsers use the console. */
export function warn(sentence: string): void {
  if (typeof globalThis.process?.emitWarning === 'function') process.emitWarning(sentence, 'SteleWarning');
  else console.warn(sentence);
}
