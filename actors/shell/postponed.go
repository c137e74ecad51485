package shell

import (
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/overload"
	"dormouse/codec/ids"
)

const (
	// resumeStep is the interval at which a loop returns to devices whose idle requests it has postponed.
	resumeStep = 25 * time.Millisecond
	// maxResumed limits the devices of one step, and thus a loop to 3200 devices per second. The backlog alone is not
	// enough as a limit, because it rises only when the responses arrive, which takes seconds in a cellular network.
	maxResumed = 80
	// maxPostponed limits the devices that a loop remembers. The others wait for their timer or their next message.
	maxPostponed = 1 << 20
)

// postponed lists the devices whose idle requests are waiting for the node's load to fall, oldest first.
type postponed struct {
	queue    []ids.Endpoint
	isQueued map[ids.Endpoint]bool
	nextStep int64 // on the loop's clock
}

func (p *postponed) add(id ids.Endpoint) {
	if p.isQueued[id] || len(p.queue) >= maxPostponed {
		return
	}
	if p.isQueued == nil {
		p.isQueued = map[ids.Endpoint]bool{}
	}
	p.isQueued[id] = true
	p.queue = append(p.queue, id)
}

// take removes and returns the first n devices, or all if there are fewer.
func (p *postponed) take(n int) []ids.Endpoint {
	taken := p.queue[:min(n, len(p.queue))]
	p.queue = p.queue[len(taken):]
	for _, id := range taken {
		delete(p.isQueued, id)
	}
	if len(p.queue) == 0 { // a map never shrinks
		p.queue = nil
		p.isQueued = nil
	}
	return taken
}

// resumePostponed lets as many postponed devices send their idle requests as the node has time for.
func (l *loop) resumePostponed() {
	p := &l.postponed
	if len(p.queue) == 0 || l.clock < p.nextStep {
		return
	}
	p.nextStep = l.clock + int64(resumeStep)
	for _, id := range p.take(resumable(l.options.Env)) {
		l.toEndpoint(id, &message{to: ToEndpoint(id), event: endpoint.ResumeRequests{}})
	}
}

// resumable returns how many devices may resume their idle requests in one step.
func resumable(env *endpoint.Env) int {
	switch {
	case env.Backlog != nil && env.Backlog() >= overload.ResumeReads:
		return 0
	case env.IsAdmittingDevices(): // a lasting flood of handshakes must not stop the requests altogether
		return 1
	}
	return maxResumed
}
