/** Returns whether a version of nats-server or stele, such as `2.9.10` or `2.12.0-RC.1`, is older than another one. */
export function isOlderServer(version: string, other: string): boolean {
  const [own = [], least = []] = [version, other].map((text) => text.match(/\d+/g)?.map(Number));
  const differences = least.map((part, index) => (own[index] ?? part) - part);
  return (differences.find((difference) => difference !== 0) ?? 0) < 0;
}
