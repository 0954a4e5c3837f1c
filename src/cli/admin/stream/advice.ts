/** How to replace the stream. After a restore it may hold the only copy of a decision, so the check comes first. */
export const CREATE_AGAIN =
  'Check with `stele stream verify` that the members have every decision in the stream. Only then delete it, and run `stele stream create`.';
