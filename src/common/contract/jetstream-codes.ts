/** The values of `err_code` in the answers of JetStream that stele tells apart. */
export const JETSTREAM_CODES = {
  /** The server is starting, and has not joined its cluster yet. */
  clusterNotActive: 10_006,
  notAssigned: 10_007,
  notLeader: 10_009,
  consumerNotFound: 10_014,
  tooManyConsumers: 10_026,
  messageNotFound: 10_037,
  notEnabledForAccount: 10_039,
  sequenceNotFound: 10_043,
  deleteFailed: 10_057,
  streamNotFound: 10_059,
  /** The subject of a decision has a message already. */
  wrongLastSequence: 10_071,
  /** A single server was asked for several replicas. */
  notClustered: 10_074,
  notEnabled: 10_076,
  /** The account permits only streams with a size. */
  maxBytesRequired: 10_113,
  /** The stream exists, on servers that are down. */
  streamOffline: 10_118,
  consumerOffline: 10_119,
  /** The size of a stream is above the account's limit for one stream. */
  maxBytesTooLarge: 10_122,
  /** The replicas are still storing a message with the same id. */
  sameIdInFlight: 10_158,
  sameSubjectInFlight: 10_164,
} as const;
