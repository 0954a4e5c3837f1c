import { expect, test } from 'vitest';
import { NatsTurnedAwayError, NatsUnreachableError } from '../../src/cli/connect/connection.ts';
import { EXIT, exitCodeOf, sentenceOf } from '../../src/cli/failure.ts';
import {
  AnswerTooLargeError,
  BadInputError,
  DriverMissingError,
  NatsUnfitError,
  NoStoreError,
  NotAdmittedError,
  PrefixTakenError,
  ProtocolBrokenError,
  RefusedError,
  ServiceStoppedError,
  StoreCorruptError,
  StoreExistsError,
  StoreFailedError,
  StoreLockedError,
  StoreVersionError,
  UnavailableError,
  UnknownOutcomeError,
} from '../../src/common/contract/errors.ts';

test.each([
  [new BadInputError('x'), EXIT.badInput],
  [new RefusedError(413, 'x'), EXIT.badInput],
  [new RefusedError(403, 'x'), EXIT.unavailable],
  [new UnavailableError('x'), EXIT.unavailable],
  [new NatsUnreachableError('x'), EXIT.unavailable],
  [new NatsTurnedAwayError('x'), EXIT.unavailable],
  [new NatsUnfitError('x'), EXIT.unavailable],
  [new ServiceStoppedError('x'), EXIT.unavailable],
  [new UnknownOutcomeError('op', 'x'), EXIT.unavailable],
  [new AnswerTooLargeError('lost', 'op', 'x'), EXIT.otherwise],
  [new AnswerTooLargeError('decided', 'op', 'x'), EXIT.unavailable],
  [new NoStoreError('x'), EXIT.storeRefused],
  [new StoreExistsError('x'), EXIT.storeRefused],
  [new StoreLockedError('x'), EXIT.storeRefused],
  [new StoreVersionError('x'), EXIT.storeRefused],
  [new StoreCorruptError('x'), EXIT.storeRefused],
  [new NotAdmittedError('old-copy', 'x'), EXIT.storeRefused],
  [new PrefixTakenError('x'), EXIT.storeRefused],
  [new DriverMissingError('x'), EXIT.driverMissing],
  // A new start may help: it verifies the log, and the other members know all decisions.
  [new StoreFailedError('x'), EXIT.otherwise],
  [new ProtocolBrokenError('x'), EXIT.otherwise],
])('a command that fails with %o exits with %i', (error, code) => {
  expect(exitCodeOf(error, EXIT.otherwise)).toBe(code);
});

test('only what nobody foresaw is called unexpected', () => {
  expect(sentenceOf(new TypeError('x is not a function'))).toMatch(/Unexpected.*STELE_DEBUG/);
  const closed = Object.assign(new Error('CONNECTION_CLOSED'), { name: 'NatsError', code: 'CONNECTION_CLOSED' });
  expect(sentenceOf(closed)).not.toMatch(/Unexpected/);
});
