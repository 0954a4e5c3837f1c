package main

import "time"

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
