/** The token in the address that the server printed. A browser never sends the part behind the # by itself. */
export const TOKEN = location.hash.slice(1);

/** The headers that show the token to the server. */
export const WITH_TOKEN = { authorization: `Bearer ${TOKEN}` };

/** Returns the server's sentence if it refuses the token. Undefined if it does not, or if there is no such server. */
export async function refusalOfToken(): Promise<string | undefined> {
  const answer = await fetch('earlier', { headers: WITH_TOKEN }).catch(() => undefined);
  return answer?.status === 403 ? await answer.text() : undefined;
}
