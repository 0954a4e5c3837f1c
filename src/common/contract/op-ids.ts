/**
 * Creates a generator of operation ids that are unique everywhere: 128 random bits and a counter. Random bits for each
 * id would add a third to the service's cost of a register in batches of 100.
 */
export function createOpIds(): () => string {
  const random = crypto.getRandomValues(new Uint32Array(4));
  const session = Array.from(random, (bits) => bits.toString(36)).join('');
  let last = 0;
  return () => {
    last += 1;
    return `${session}.${last.toString(36)}`;
  };
}
