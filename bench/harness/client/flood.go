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

// second counts the answers in one second of a flood.
type second struct {
	Won     int64 `json:"won"`
	Refused int64 `json:"refused"`
	Failed  int64 `json:"failed"`
}

// countRightAnswers measures a flood. It does not wait for the last answers, because an overloaded system may drop requests.
func (e *engine) countRightAnswers() (*result, error) {
	r := &result{}
	begins, ends := time.After(time.Duration(e.from-e.now())), time.After(time.Duration(e.to.Load()-e.now()))
	ticks := time.Tick(time.Second)
	var before, from int64
	var last second
	for {
		select {
		case err := <-e.failed:
			return nil, err
		case <-begins:
			before, from = e.finished.Load(), e.now()
		case <-ticks:
			all := second{e.finished.Load(), e.refused.Load(), e.wrong.Load()}
			r.BySecond = append(r.BySecond, second{all.Won - last.Won, all.Refused - last.Refused, all.Failed - last.Failed})
			last = all
		case <-ends:
			r.Operations, r.Seconds = int(e.finished.Load()-before), float64(e.now()-from)/1e9
			r.PerSecond = float64(r.Operations) / r.Seconds
			return r, nil
		}
	}
}
