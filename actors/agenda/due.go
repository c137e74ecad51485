package agenda

// Due describes how urgently a kind of server-initiated work needs to send a request to the device.
type Due uint8

const (
	Nothing Due = iota
	// WhenAwake means that the request is sent the next time that the device is listening anyway.
	WhenAwake
	// Awaited means that the request is sent when the device is next listening, as with WhenAwake. In
	// addition, a timer retries the request if an always-online device does not respond.
	Awaited
)

// If returns d if the argument is true, and Nothing otherwise. Callers pass whether they have any request to
// send.
func (d Due) If(some bool) Due {
	if some {
		return d
	}
	return Nothing
}
