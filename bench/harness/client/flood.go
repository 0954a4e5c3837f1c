package main

import "time"

const floodTick = 10 * time.Millisecond

// sendInTicks sends the requests that are due together. With a timer and a packet for each, the client and the kernel
// would take processor time from the servers that they do not take while the capacity is measured.
func (e *engine) sendInTicks() {
	var sent int64
	for range time.Tick(floodTick) {
		for now := e.now(); sent < now*e.rate/int64(time.Second); sent++ {
			e.startDue(<-e.free, sent, now)
		}
	}
}

// countRightAnswers measures a flood. It does not wait for the last answers, because an overloaded system may drop requests.
func (e *engine) countRightAnswers() (*result, error) {
	time.Sleep(time.Duration(e.from - e.now()))
	before, from := e.finished.Load(), e.now()
	select {
	case err := <-e.failed:
		return nil, err
	case <-time.After(time.Duration(e.to.Load() - from)):
	}
	operations, seconds := e.finished.Load()-before, float64(e.now()-from)/1e9
	return &result{Operations: int(operations), Seconds: seconds, PerSecond: float64(operations) / seconds}, nil
}
