package roster

import (
	"cmp"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/rhythm"
	"dormouse/codec/words"
)

// Place is a device's position in a sort order. Only positions from the same sort order can be
// compared.
type Place struct {
	Key  uint64     `json:"key,omitempty"`
	Name string     `json:"name,omitempty"`
	ID   ids.Object `json:"id"`
}

// Compare returns -1, 0 or +1 depending on whether p sorts before, equal to or after q. It compares
// Key, then Name, then ID.
func (p Place) Compare(q Place) int {
	if p.Key != q.Key {
		return cmp.Compare(p.Key, q.Key)
	}
	return cmp.Or(strings.Compare(p.Name, q.Name), cmp.Compare(p.ID, q.ID))
}

// maxPlaceName is the maximum length of Place.Name in bytes, so that a Place fits in a pagination
// cursor.
const maxPlaceName = 80

// Place returns the device's position in the sort order o. The order words.Name sorts by name, and words.New
// puts the newest device first. Any other order sorts by the time of the next check-in.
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
		p.Key = e.row.status.checkInSortKey()
		return p
	}
}

// ranks gives the rank of each state in rhythm.States when sorting by next check-in. Overdue devices
// come first, followed by the devices that are expected to check in.
var ranks = func() (list []uint64) {
	rank := map[rhythm.State]uint64{rhythm.Late: 0, rhythm.Lost: 1, rhythm.Awake: 2, rhythm.Asleep: 3, rhythm.AlwaysOn: 4, rhythm.NeverSeen: 6, rhythm.Suspended: 7, rhythm.SignedOff: 8}
	for _, s := range rhythm.States {
		list = append(list, rank[s])
	}
	return list
}()

// unknown is the sort rank of sleeping devices whose next check-in cannot be estimated.
const unknown = 5

// checkInSortKey returns the key for sorting devices by their next check-in. The upper 32 bits are the rank of the
// device's connection state. The lower bits are the estimated time of the next check-in or, if there is no
// estimate, the time at which the device entered its state.
func (s *status) checkInSortKey() uint64 {
	rank := ranks[s.state]
	at := s.next
	switch {
	case at == 0 && rank == ranks[asleep]:
		rank = unknown
	case at == 0:
		at = s.since
	}
	return rank<<32 | uint64(at)
}

// asleep is the index of rhythm.Asleep in rhythm.States.
var asleep = stateIndex(rhythm.Asleep)

// stateIndex returns the index of state in rhythm.States.
func stateIndex(state rhythm.State) (i int) {
	for i = range rhythm.States {
		if rhythm.States[i] == state {
			break
		}
	}
	return i
}
