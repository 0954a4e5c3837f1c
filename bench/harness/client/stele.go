package main

import (
	"bytes"
	"fmt"
)

func init() {
	systems["stele"] = newStele
}

// stele writes, reads, and writes batches of registers.
type stele struct {
	*engine
	requests *requests
	asked    []string // by slot: the name of the register under way
	retrier  *retrier
}

func newStele(c config, e *engine) (driver, error) {
	s := &stele{engine: e, asked: make([]string, c.inFlight)}
	onReply := map[string]func(int, []byte, []byte){"create": s.written, "lose": s.lost, "read": s.read, "batch": s.batchWritten}[c.operation]
	if onReply == nil {
		return nil, fmt.Errorf("there is no operation %q", c.operation)
	}
	var err error
	if c.retry && c.operation == "lose" {
		return nil, fmt.Errorf("writes that lose are not tried again")
	}
	if s.requests, err = newRequests(c, e, onReply); err == nil && c.retry {
		s.retrier = newRetrier(s)
	}
	return s, err
}

func (s *stele) begin(slot int, n int64) {
	name := s.nameOf(n)
	s.asked[slot] = name
	switch {
	case s.retrier != nil:
		s.retrier.begin(slot, n)
	case s.operation == "read":
		s.requests.ask(slot, n, "register.read."+name, "", nil)
	case s.operation == "batch":
		s.sendBatch(slot, n, n)
	default:
		s.requests.ask(slot, n, "register.write."+name, "", s.proposalOf(name))
	}
}

func (s *stele) written(slot int, header, payload []byte) {
	name := s.asked[slot]
	if outcomeOf(header) == "won" && bytes.Equal(payload, s.valueOf(name)) {
		s.engine.done(slot, nil)
	} else if s.retrier != nil {
		s.retrier.unsettled(slot)
	} else if bytes.Contains(header, []byte(overloadHeader)) {
		s.engine.done(slot, errOverloaded)
	} else {
		s.engine.done(slot, wrong("the write of "+name, header, payload))
	}
}

func (s *stele) lost(slot int, header, payload []byte) {
	if outcomeOf(header) == "lost" && bytes.Equal(payload, s.valueOf(s.asked[slot])) {
		s.engine.done(slot, nil)
		return
	}
	s.engine.done(slot, wrong("the late write of "+s.asked[slot], header, payload))
}

func (s *stele) read(slot int, header, payload []byte) {
	if outcomeOf(header) == "decided" && bytes.Equal(payload, s.valueOf(s.asked[slot])) {
		s.engine.done(slot, nil)
		return
	}
	if outcome := outcomeOf(header); s.retrier != nil && (outcome == "unavailable" || outcome == "refused") {
		s.retrier.unsettled(slot)
		return
	}
	s.engine.done(slot, wrong("the read of "+s.asked[slot], header, payload))
}

func (s *stele) close() { s.requests.close() }

const (
	outcomeHeader  = "\r\nRegister-Outcome:"
	overloadHeader = "\r\nNats-Service-Error-Code: 429\r\n"
)

func outcomeOf(header []byte) string {
	at := bytes.Index(header, []byte(outcomeHeader))
	if at < 0 {
		return ""
	}
	rest := header[at+len(outcomeHeader):]
	if end := bytes.IndexByte(rest, '\r'); end >= 0 {
		rest = rest[:end]
	}
	return string(bytes.TrimSpace(rest))
}
