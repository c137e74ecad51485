package agenda

import "time"

// Delivery describes how a message from a device has reached the event that handles it. Under overload, a datagram may
// wait for up to a minute before that event. The zero value stands for a message that has not waited.
type Delivery struct {
	// Arrived is when the cluster received the datagram. It is zero if the datagram has not waited.
	Arrived time.Time
	// Late is true if later messages may have overtaken this one.
	Late bool
	// Asked is when the request began that the message responds to. It is zero if the message does not end the request
	// in progress.
	Asked time.Time
}

// Arrival returns when the message arrived, but no later time than now.
func (d Delivery) Arrival(now time.Time) time.Time {
	if !d.Arrived.IsZero() && d.Arrived.Before(now) {
		return d.Arrived
	}
	return now
}
