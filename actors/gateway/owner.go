package gateway

import (
	"slices"
	"time"

	"dormouse/codec/lwm2m"
)

// End records when an instance of the Gateway object first and last disappeared from the gateway's object
// list. The two moments are given as sequence numbers of the gateway's queued messages: each is the number of
// the last message queued before the disappearance (see State.Last).
type End struct{ First, Last uint64 }

// anyInstance is a pseudo instance ID in State.Ends, which records when end devices left a gateway. It stands
// for a change that could have affected any end device. For example, an Update that repeats an unchanged
// object list may mean that two end devices have swapped their path prefixes.
const anyInstance = lwm2m.MaxID

// Doubt records that the gateway has reported a change to its end devices. Path prefixes may have been
// reassigned, so it is no longer certain which end devices the messages queued so far belong to.
func (s *State) Doubt() { s.Doubted = s.Last }

// Relisted records which instances of the Gateway object have disappeared in a Register or an Update. The
// arguments before and now are the sorted instance IDs in the previous and the new object list.
func (s *State) Relisted(before, now []uint16, isUpdate bool) {
	if isUpdate && slices.Equal(before, now) {
		s.end(anyInstance)
	}
	for _, instance := range before {
		if _, stays := slices.BinarySearch(now, instance); !stays {
			s.end(instance)
		}
	}
}

func (s *State) end(instance uint16) {
	if _, known := s.Ends[instance]; !known && len(s.Ends) >= 2*MaxEndDevices {
		instance = anyInstance
	}
	end, known := s.Ends[instance]
	end.Last = s.Last
	if !known {
		end.First = s.Last
	}
	s.setEnd(instance, end)
}

func (s *State) setEnd(instance uint16, end End) {
	if s.Ends == nil {
		s.Ends = map[uint16]End{}
	}
	s.Ends[instance] = end
}

func (s *State) endedBefore(instance uint16, m *Message) bool {
	end, ended := s.Ends[instance]
	return ended && end.First < m.Number
}

func (s *State) endedAfter(instance uint16, m *Message) bool {
	return s.Ends[instance].Last >= m.Number
}

// IsProven reports whether it is certain which end device sent the values under the path prefix in the queued
// gateway message m. It is certain if the gateway reported no change between that message and the Read of /25
// whose result is in c.
//
// In other cases, [State.OwnerOf] may still name an end device, but only by assuming that no prefixes were
// swapped unnoticed.
func (s *State) IsProven(m *Message, prefix string, c *Change) bool {
	_, isTaken := c.After[prefix]
	return isTaken && m.Number > s.Doubted
}

// Change holds the assignment of prefixes to end devices before and after a read of the Gateway object.
type Change struct {
	Before, After map[string]Entry
	Asked         time.Time // when the Read was sent; zero if the values came in a notification
}

// OwnerOf determines which end device sent the values under the path prefix in the queued gateway message m.
// The argument c holds the assignment of prefixes before and after the latest Read of /25.
//
// If the gateway has reported no change since the message arrived, the sender is the end device that
// currently has the prefix. Otherwise there are two candidates: the holder of the prefix in the Read before
// the message, and its holder in the Read after the message. A candidate is ruled out if its instance left
// the object list between that Read and the message. If two different candidates remain, the sender is
// unknown.
//
// For an unknown sender, the entry's ID is 0. The result later is then true if the next Read of /25 may
// identify the sender, because the message is newer than the latest Read.
func (s *State) OwnerOf(m *Message, prefix string, c *Change) (owner Entry, later bool) {
	before, wasTaken := c.Before[prefix]
	after, isTaken := c.After[prefix]
	wasThere := wasTaken && !s.endedBefore(before.Instance, m)
	isThere := isTaken && !s.endedAfter(after.Instance, m)
	switch {
	case s.IsProven(m, prefix, c), wasThere && isThere && before.ID == after.ID:
		owner = after
	case wasThere && isThere:
	case wasThere && !s.endedBefore(anyInstance, m):
		owner = before
	case isThere && !s.endedAfter(anyInstance, m):
		owner = after
	default:
		later = m.Number > s.Doubted && c.Asked.Before(m.Arrival)
	}
	if m.Observed != 0 && m.Observed != owner.ID {
		return Entry{}, false
	}
	return owner, later
}
