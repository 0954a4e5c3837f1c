import { describe, expect, it } from 'vitest';
import { broken, InvariantError, unreachable } from '../../src/protocol/invariant.ts';

describe('invariants stay on', () => {
  it('what does not hold stops the member, and says what was broken', () => {
    const report = () => broken('Register orders.17: decided twice');
    expect(report).toThrow(InvariantError);
    expect(report).toThrow(/orders\.17: decided twice.*stops rather than answer/);
    expect(report).toThrow(expect.objectContaining({ code: 'STELE_INVARIANT', name: 'InvariantError' }));
  });

  it('a tag that came past the compiler is shown', () => {
    expect(() => unreachable({ type: 'abdicate' } as never)).toThrow(/abdicate/);
  });
});
