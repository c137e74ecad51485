package searchindex

import (
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/traffic"
)

// FullHandshakePercent returns the percentage of the device's recent wake-ups that had a full handshake, if
// traffic.HandshakeCounts.IsMostlyFull applies to the device. Otherwise it returns 0.
func (e *Entry) FullHandshakePercent() int { return int(e.row.fullHandshakePercent) }

// fullHandshakePercent computes the result of Entry.FullHandshakePercent from a device's records.
func fullHandshakePercent(history *traffic.HandshakeHistory, c *endpoint.Contact) uint8 {
	if !c.Secured { // the history of a device outlives its credentials
		return 0
	}
	counts := history.Count(traffic.Activity{Beats: c.Beats, LastContact: c.LastContact})
	if !counts.IsMostlyFull() {
		return 0
	}
	return uint8(100 * counts.WakeUpsWithFull / counts.WakeUps)
}

// readFullHandshakePercent is fullHandshakePercent for the device whose contact record was parsed last.
func (a *statusReader) readFullHandshakePercent(id ids.Endpoint) (uint8, error) {
	if !a.contact.Secured {
		return 0, nil
	}
	record, _, err := a.state.Get(a.shard, wire.ClassHandshakes, wire.EndpointKey(id), nil)
	history, _ := traffic.ParseHandshakeHistory(record) // a missing or malformed record counts as an empty history
	return fullHandshakePercent(&history, &a.contact), err
}

// handshakeSuspect is a device that made mostly full handshakes up to its last handshake. Only its contact record can
// show whether it has since woken up without them.
type handshakeSuspect struct {
	id      ids.Endpoint
	history traffic.HandshakeHistory
}

// handshakeSuspects is sorted by ID, like the contact records with which it is joined.
type handshakeSuspects []handshakeSuspect

// scanHandshakeSuspects finds the shard's suspects with one scan, because a look-up for each device would be slow.
func (a *statusReader) scanHandshakeSuspects() (list handshakeSuspects, err error) {
	err = a.state.Scan(a.shard, wire.ClassHandshakes, nil, nil, false, func(key, value []byte) bool {
		history, _ := traffic.ParseHandshakeHistory(value) // a malformed record counts as an empty history
		if id, ok := endpointOfKey(key); ok && history.Count(traffic.Activity{}).IsMostlyFull() {
			list = append(list, handshakeSuspect{id, history})
		}
		return true
	})
	return list, err
}

// takePercent is fullHandshakePercent for a device that may be in the list. It removes the suspects with lower IDs, so it
// must be called in ascending order of ID.
func (s *handshakeSuspects) takePercent(id ids.Endpoint, c *endpoint.Contact) uint8 {
	for len(*s) > 0 && (*s)[0].id < id {
		*s = (*s)[1:]
	}
	if len(*s) == 0 || (*s)[0].id != id {
		return 0
	}
	return fullHandshakePercent(&(*s)[0].history, c)
}
