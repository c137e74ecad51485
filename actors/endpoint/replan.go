package endpoint

import "time"

// Replan has a device that listens follow its device types now, and not only at its next check-in.
type Replan struct{}

func (Replan) handle(e *Endpoint, now time.Time, fx *Effects) {
	if e.awake(now) {
		e.replan(now, fx)
	}
}

func (Replan) refuse(error) {}
