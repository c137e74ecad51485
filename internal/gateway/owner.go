package gateway

import (
	"slices"
	"time"

	"dormouse/codec/lwm2m"
)

// End says when an instance has left the gateway's list: for the first time, and for the last.
type End struct{ First, Last uint64 }

// anyInstance has ended in an Update that repeats the list: some two end devices may have swapped.
const anyInstance = lwm2m.MaxID

// Doubt notes a report of a change.
func (s *State) Doubt() { s.Doubted = s.Last }

// Relisted notes the instances that a Register or an Update lists, and those before. Both are sorted.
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
	if end.Last = s.Last; !known {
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

// IsProven reports that a reading stands next to a message, with no report of a change between them.
// Any other owner rests on the assumption that those reports have hidden no swap.
func (s *State) IsProven(m *Message, prefix string, c *Change) bool {
	_, isTaken := c.After[prefix]
	return isTaken && m.Number > s.Doubted
}

// Change is what a reading of the object has done to the owners of prefixes.
type Change struct {
	Before, After map[string]Entry
	Asked         time.Time // when the reading was asked for; zero for a notification
}

// OwnerOf returns whose the values of a waiting message under a prefix are. If that cannot be told, the entry
// has no ID. Then later says that the next reading may tell, because the message is younger than this one.
//
// The values are of the end device that has the prefix now, if the gateway has reported no change since they
// came. Otherwise the readings before and after them each name a candidate, unless its instance has left the
// list in between. Two candidates that differ are none.
func (s *State) OwnerOf(m *Message, prefix string, c *Change) (owner Entry, later bool) {
	before, wasTaken := c.Before[prefix]
	after, isTaken := c.After[prefix]
	wasThere, isThere := wasTaken && !s.endedBefore(before.Instance, m), isTaken && !s.endedAfter(after.Instance, m)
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
