package searchindex

import (
	"cmp"
	"strings"

	"dormouse/codec/ids"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/search"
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

// Place returns the device's position in the sort order o. The order search.Name sorts by name, and search.New
// puts the newest device first. Any other order sorts by the time of the next check-in.
func (e *Entry) Place(o search.Order) Place {
	switch p := (Place{ID: e.ID()}); o {
	case search.Name:
		name := e.Name()
		p.Name = strings.ToLower(name[:min(len(name), maxPlaceName)])
		return p
	case search.New:
		p.Key = uint64(^e.row.created)
		return p
	default:
		p.Key = e.row.status.checkInSortKey()
		return p
	}
}

// ranks gives the rank of each state in checkin.States when sorting by next check-in. Overdue devices
// come first, followed by the devices that are expected to check in.
var ranks = func() (list []uint64) {
	rank := map[checkin.State]uint64{checkin.Late: 0, checkin.Lost: 1, checkin.Awake: 2, checkin.Asleep: 3, checkin.AlwaysOn: 4, checkin.NotResponding: unknown, checkin.NeverSeen: 6, checkin.Suspended: 7, checkin.SignedOff: 8}
	for _, s := range checkin.States {
		list = append(list, rank[s])
	}
	return list
}()

// unknown is the sort rank of sleeping devices whose next check-in cannot be estimated, and of devices that do not respond.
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

// asleep is the index of checkin.Asleep in checkin.States.
var asleep = stateIndex(checkin.Asleep)

// stateIndex returns the index of state in checkin.States.
func stateIndex(state checkin.State) (i int) {
	for i = range checkin.States {
		if checkin.States[i] == state {
			break
		}
	}
	return i
}
