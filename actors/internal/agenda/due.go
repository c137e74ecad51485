package agenda

// Due says how much a kind of work wants to ask the device.
type Due uint8

const (
	Nothing Due = iota
	// WhenAwake goes out when the device listens anyway.
	WhenAwake
	// Awaited also has a timer ask again, if a device that is always online does not answer.
	Awaited
)

// If returns d if there is such work, and else Nothing.
func (d Due) If(some bool) Due {
	if some {
		return d
	}
	return Nothing
}
