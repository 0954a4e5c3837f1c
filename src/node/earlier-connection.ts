/*
 * Programs of earlier releases use `NodeOptions['nats']` as a connection of the package `nats`. The directive below is a
 * docstring so that it reaches the declaration file, where the type becomes `any` if that package is not installed.
 */

// biome-ignore lint/suspicious/noTsIgnore: there is an error only where the package is missing.
/** @ts-ignore */
export type Nats2Connection = import('nats').NatsConnection;
