package main

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// Nothing that answers takes so long; what does not answer must not look like a slow system.
const (
	answerTimeout      = 15 * time.Second
	answerTimeoutRetry = 60 * time.Second
)

// engine keeps every slot busy with one operation after another, and notes how each one went.
type engine struct {
	config
	next     atomic.Int64
	finished atomic.Int64
	refused  atomic.Int64 // in a flood: for overload
	wrong    atomic.Int64 // in a flood: any other answer but the right one
	retries  atomic.Int64
	live     atomic.Int64
	begun    []atomic.Int64 // by slot, in nanoseconds since origin
	samples  [][]sample     // by slot: only the operation that the slot has under way touches it
	origin   time.Time
	from     int64
	to       atomic.Int64
	ended    chan struct{}
	failed   chan error
	failOnce sync.Once
	driver   driver
	free     chan int // the slots that wait for the next tick, in a flood at a given rate
}

// sample is an operation that has ended.
type sample struct {
	endedMicros   int64 // since the measured part began
	latencyMicros int64
}

func newEngine(c config) *engine {
	return &engine{
		config:  c,
		begun:   make([]atomic.Int64, c.inFlight),
		samples: make([][]sample, c.inFlight),
		ended:   make(chan struct{}),
		failed:  make(chan error, 1),
	}
}

func (e *engine) run(d driver) (*result, error) {
	e.driver = d
	e.origin = time.Now()
	e.from = int64(e.warmup)
	e.to.Store(int64(e.warmup + e.duration))
	if e.count > 0 {
		e.from = 0
		e.to.Store(int64(365 * 24 * time.Hour))
	}
	go e.endWhenAsked()
	cpuBefore := cpuSeconds()
	e.live.Store(int64(e.inFlight))
	if e.flood && e.rate > 0 {
		e.free = make(chan int, e.inFlight)
		go e.sendInTicks()
	}
	for slot := 0; slot < e.inFlight; slot++ {
		e.start(slot)
	}
	if e.flood {
		return e.countRightAnswers()
	}
	stop := make(chan struct{})
	defer close(stop)
	go e.watch(stop)
	select {
	case err := <-e.failed:
		return nil, err
	case <-e.ended:
	}
	return e.summarize(cpuSeconds() - cpuBefore)
}

func (e *engine) now() int64 { return int64(time.Since(e.origin)) }

// endWhenAsked ends the measured part early at a SIGTERM: what is under way is still answered.
func (e *engine) endWhenAsked() {
	asked := make(chan os.Signal, 1)
	signal.Notify(asked, syscall.SIGTERM)
	<-asked
	e.to.Store(e.now())
}

// start begins a slot's next operation, or lets the slot rest for ever. At a given rate an operation has a time at which
// it is due, and its latency counts from then: a client would have waited, too.
func (e *engine) start(slot int) {
	if e.free != nil {
		e.free <- slot
		return
	}
	now := e.now()
	n := e.next.Add(1) - 1
	due := now
	if e.rate > 0 {
		due = n * int64(time.Second) / e.rate
	}
	if due > now {
		time.AfterFunc(time.Duration(due-now), func() { e.startDue(slot, n, due) })
		return
	}
	e.startDue(slot, n, due)
}

func (e *engine) startDue(slot int, n, due int64) {
	if due >= e.to.Load() || (e.count > 0 && n >= e.count) {
		e.begun[slot].Store(0)
		if e.live.Add(-1) == 0 {
			close(e.ended)
		}
		return
	}
	e.begun[slot].Store(due + 1)
	e.driver.begin(slot, n)
}

// done ends the operation of a slot and begins the next. An error ends the whole run, unless that is a flood.
func (e *engine) done(slot int, err error) {
	if err == nil {
		e.note(slot)
	} else if !e.flood {
		e.fail(err)
		return
	} else if err == errOverloaded {
		e.refused.Add(1)
	} else {
		e.wrong.Add(1)
	}
	e.start(slot)
}

// note takes the time of an operation that has ended.
func (e *engine) note(slot int) {
	now, begun := e.now(), e.begun[slot].Load()-1
	if now >= e.from && now <= e.to.Load() {
		e.samples[slot] = append(e.samples[slot], sample{(now - e.from) / 1000, (now - begun) / 1000})
	}
	e.begun[slot].Store(0)
	e.finished.Add(1)
}

func (e *engine) fail(err error) {
	e.failOnce.Do(func() { e.failed <- err })
}

func (e *engine) watch(stop chan struct{}) {
	limit := answerTimeout
	if e.retry {
		limit = answerTimeoutRetry
	}
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		select {
		case <-stop:
			return
		case <-ticker.C:
		}
		if e.progress {
			fmt.Fprintln(os.Stderr, e.finished.Load())
		}
		for slot := range e.begun {
			if begun := e.begun[slot].Load(); begun > 0 && e.now()-begun > int64(limit) {
				e.fail(fmt.Errorf("%s %s: no answer within %v", e.system, e.operation, limit))
				return
			}
		}
	}
}

var (
	errWrongAnswer = errors.New("a wrong answer")
	errOverloaded  = errors.New("a refusal for overload")
)

func wrong(what string, header, payload []byte) error {
	if len(payload) > 400 {
		payload = payload[:400]
	}
	return fmt.Errorf("%w to %s: %q %q", errWrongAnswer, what, header, payload)
}
