package observework

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/actors/observe"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// cancelRequest builds the request that cancels the observation o. It repeats the request that made o with another value
// of the Observe option, and so uses o's content format even if the device has rejected that format since.
func cancelRequest(o *observe.Observation, d *command.Device) (exchange.Request, error) {
	original := *d
	original.Refused = nil
	request, err := Request(o, o.Format, &original)
	request.Observe = exchange.CancelObserve
	return request, err
}

// cancelAutoObservation removes observation i, and queues its cancellation. A Reset in response to its next
// notification would also end it, but until then it would take up room on the device.
func (w Work) cancelAutoObservation(now time.Time, i int) {
	if o := w.observation(i); !o.Pending && w.record().hasPath(o.Paths[0]) {
		w.queueCancellation(*o)
		w.remakeNested(o.Paths[0])
		w.history().RoomFreed(o.Paths[0])
	}
	w.removeObservation(now, i)
}

// remakeNested has the observations above and below p made again after the observation of p has been cancelled.
// Wakaama treats such paths as equal, and so may end the wrong observation.
func (w Work) remakeNested(p lwm2m.Path) {
	for i := range w.observations() {
		o := w.observation(i)
		isNested := !o.Composite && o.Paths[0] != p && overlap(p, o.Paths[0])
		if isNested && !o.Pending && w.record().hasCancellations() {
			w.queueCancellation(*o) // other clients would otherwise hold the observation twice
			o.Pending = true
			w.setMark(i, observe.Mark{})
		}
	}
}

// overlap reports whether one of the two paths contains the other.
func overlap(p, q lwm2m.Path) bool { return p.Contains(q) || q.Contains(p) }

// queueCancellation has the device told that the observation o is over.
func (w Work) queueCancellation(o observe.Observation) {
	history := w.editHistory()
	if len(history.Cancels) < observe.MaxObservations {
		history.Cancels = append(history.Cancels, o)
	}
}

func (r Record) hasCancellations() bool { return r.History != nil && len(r.History.Cancels) > 0 }

// sendCancellation takes the oldest cancellation from the queue, and sends it.
func (w Work) sendCancellation(now time.Time, fx *agenda.Effects) {
	history := w.editHistory()
	o := history.Cancels[0]
	history.Cancels = slices.Delete(history.Cancels, 0, 1)
	request, err := cancelRequest(&o, w.host.Device(now))
	if err == nil {
		w.host.Send(now, request, o.Token, cancelTask{}, fx)
	}
}

// cancelTask is the cancellation of an observation that the server has given up. It is sent only once. Whatever the
// outcome is, the observation's next notification gets a Reset.
type cancelTask struct{}

func (cancelTask) Answered(Work, time.Time, agenda.End, *agenda.Effects) {}
func (cancelTask) Stopped(Work, time.Time, agenda.End)                   {}
