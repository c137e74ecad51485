package agenda

import "dormouse/codec/lwm2m"

// Read describes an LwM2M Read request that the server sends on its own initiative.
type Read struct {
	Path lwm2m.Path
	// Idle is true if nobody is waiting for the result. A missing response then does not mark the
	// device as asleep, and the Read is not sent in a content format that the device has rejected.
	Idle bool
	// Stores is true if the server stores the values in the response, and remembers a content format
	// that the device rejects.
	Stores bool
	// Resources lists the resources that are needed from each instance, in the order in which to read
	// them if the instance is too large for one response (see Split). If the list is empty, an instance
	// is never split.
	Resources []uint16
	// Partial is true if the values of a Split are useful even when some of its requests fail.
	Partial bool
}
