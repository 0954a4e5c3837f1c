package main

import (
	"bytes"
	"encoding/binary"
)

// A batch is written as a frame (docs/SERVICE.md), or as JSON for a version of stele that knows no frames.

func (s *stele) sendBatch(slot int, connection, n int64) {
	if s.frame {
		s.requests.ask(slot, connection, "register.batch.write."+s.prefix, "", s.frameOf(n))
	} else {
		s.requests.ask(slot, connection, "register.write", "", s.envelope(n))
	}
}

// frameOf is the n-th batch; its registers are named as if they were written one by one.
func (s *stele) frameOf(n int64) []byte {
	frame := make([]byte, 3, 3+s.batch*(s.valueBytes+2*len(s.prefix)+32))
	frame[0] = 1
	binary.BigEndian.PutUint16(frame[1:], uint16(s.batch))
	for index := 0; index < s.batch; index++ {
		name := s.nameOf(n*int64(s.batch) + int64(index))
		opId := ""
		if s.retry {
			opId = name
		}
		frame = append(frame, byte(len(name)), byte(len(opId)))
		frame = binary.BigEndian.AppendUint32(frame, uint32(s.valueBytes))
		frame = append(append(append(frame, name...), opId...), s.valueOf(name)...)
	}
	return frame
}

// envelope is the same batch in JSON.
func (s *stele) envelope(n int64) []byte {
	body := make([]byte, 0, s.batch*(s.valueBytes+len(s.prefix)+48))
	for index := 0; index < s.batch; index++ {
		name := s.nameOf(n*int64(s.batch) + int64(index))
		body = append(append(body, `,{"register":"`...), name...)
		if s.retry {
			body = append(append(body, `","opId":"`...), name...)
		}
		body = append(append(append(body, `","value":`...), s.valueOf(name)...), '}')
	}
	body[0] = '['
	return append(body, ']')
}

func (s *stele) batchWritten(slot int, header, payload []byte) {
	won, other := s.wonOf(payload)
	if won == s.batch {
		s.engine.done(slot, nil)
	} else if s.retrier != nil {
		s.retrier.unsettled(slot)
	} else {
		s.engine.done(slot, wrong("a batch", header, other))
	}
}

// wonOf counts the writes that won, and finds the first that did not; or the whole reply, where it has no results.
func (s *stele) wonOf(payload []byte) (won int, other []byte) {
	if s.frame {
		return wonOfFrame(payload)
	}
	won = bytes.Count(payload, []byte(`"outcome":"won"`))
	if won == s.batch {
		return won, nil
	}
	for _, entry := range bytes.SplitAfter(payload, []byte("},")) {
		if !bytes.Contains(entry, []byte(`"outcome":"won"`)) {
			return won, entry
		}
	}
	return won, payload
}

func wonOfFrame(payload []byte) (won int, other []byte) {
	if len(payload) < 3 || payload[0] != 1 {
		return 0, payload
	}
	for at := 3; at+9 <= len(payload); {
		end := at + 9 + int(payload[at+3]) + int(payload[at+4]) + int(binary.BigEndian.Uint32(payload[at+5:]))
		if end > len(payload) {
			return won, payload[at:]
		}
		if payload[at] == 0 {
			won++
		} else if other == nil {
			other = payload[at:end]
		}
		at = end
	}
	return won, other
}
