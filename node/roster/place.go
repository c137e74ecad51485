package roster

import (
	"cmp"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/rhythm"
	"dormouse/codec/words"
)

// Place is where a device stands in an order. Places of the same order compare.
type Place struct {
	Key  uint64     `json:"key,omitempty"`
	Name string     `json:"name,omitempty"`
	ID   ids.Object `json:"id"`
}

// Compare orders places.
func (p Place) Compare(q Place) int {
	if p.Key != q.Key {
		return cmp.Compare(p.Key, q.Key)
	}
	return cmp.Or(strings.Compare(p.Name, q.Name), cmp.Compare(p.ID, q.ID))
}

// maxPlaceName bounds the name in a place, so that it fits in a cursor.
const maxPlaceName = 80

// Place is that of the device.
func (e *Entry) Place(o words.Order) Place {
	switch p := (Place{ID: e.ID()}); o {
	case words.Name:
		name := e.Name()
		p.Name = strings.ToLower(name[:min(len(name), maxPlaceName)])
		return p
	case words.New:
		p.Key = uint64(^e.row.created)
		return p
	default:
		p.Key = e.row.status.turn()
		return p
	}
}

// ranks are the states in the order of the next check-in: who should have come, and who will.
var ranks = func() (list []uint64) {
	rank := map[rhythm.State]uint64{rhythm.Late: 0, rhythm.Lost: 1, rhythm.Awake: 2, rhythm.Asleep: 3, rhythm.AlwaysOn: 4, rhythm.NeverSeen: 6, rhythm.Suspended: 7, rhythm.SignedOff: 8}
	for _, s := range rhythm.States {
		list = append(list, rank[s])
	}
	return list
}()

// unknown is the rank of devices without a rhythm that sleep.
const unknown = 5

// turn is the place by next check-in: the rank of the state, then the time.
func (s *status) turn() uint64 {
	rank, at := ranks[s.state], s.next
	switch {
	case at == 0 && rank == ranks[asleep]:
		rank = unknown
	case at == 0:
		at = s.since
	}
	return rank<<32 | uint64(at)
}

// asleep is the place of that state.
var asleep = place(rhythm.Asleep)

func place(state rhythm.State) (i int) {
	for i = range rhythm.States {
		if rhythm.States[i] == state {
			break
		}
	}
	return i
}
