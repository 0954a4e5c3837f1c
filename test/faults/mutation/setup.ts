import * as fc from 'fast-check';

// The same inputs kill the same mutants in every run, and nobody reads the smallest one.
fc.configureGlobal({ seed: 1, endOnFailure: true });
