import { name, proposal } from '../../common/codec/protocol.ts';
import { type BinaryCodec, flag } from '../../common/codec/schema.ts';
import type { Write } from '../../protocol/messages.ts';
import { setTrace, traceAmong, traceOf } from './service/trace-context.ts';

const hasTrace = flag('whether a write has a trace');

/** Encodes a write that a member passes on. Its trace goes with it, because the receiver publishes the decision. */
export const passedWrite: BinaryCodec<Write> = {
  put: (out, write) => {
    const trace = traceOf(write.proposal);
    hasTrace.put(out, trace !== '');
    if (trace !== '') out.value(Buffer.from(trace, 'latin1'));
    name.put(out, write.name);
    proposal.put(out, write.proposal);
  },
  read: (from) => {
    // These lines become headers, so they are checked like those of a request.
    const trace = hasTrace.read(from) ? traceAmong(`\r\n${Buffer.from(from.value()).toString('latin1')}`) : undefined;
    const write = { name: name.read(from), proposal: proposal.read(from) };
    if (trace !== undefined) setTrace(write.proposal, trace);
    return write;
  },
};
