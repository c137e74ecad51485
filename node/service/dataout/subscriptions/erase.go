package subscriptions

import (
	"encoding/json"
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// isBefore reports whether the letter's message was made before a time, or has data that is dated before it.
func (l *letter) isBefore(until time.Time) bool {
	type senMLRecord struct {
		BaseTime float64 `json:"bt"`
	}
	var data struct {
		Time   time.Time     `json:"time"`
		Values []senMLRecord `json:"senMLMessage"`
	}
	if l.message.Kind != changelog.Devices { // any field of a managed object is the user's
		_ = json.Unmarshal(l.message.Data, &data) // the time of the message decides if the data is missing
	}
	seconds := float64(until.UnixMilli()) / 1000
	return l.message.Time.Before(until) || !data.Time.IsZero() && data.Time.Before(until) ||
		slices.ContainsFunc(data.Values, func(r senMLRecord) bool { return r.BaseTime != 0 && r.BaseTime < seconds })
}

// isErased reports whether the letter lies before the cut-off of its device. That is possible for a message that was
// being sent, or was still in memory, when the device was erased.
func (s *shared) isErased(shard ids.Shard, tenant string, l *letter) (bool, error) {
	c, err := history.ReadCutoff(s.env.State, shard, tenant, l.message.Device)
	return err == nil && !c.Until.IsZero() && l.isBefore(c.Until), err
}

// EachLetterBefore calls visit with the key, in wire.ClassDeadLetter, of each dead letter that a tenant's subscriptions
// have of what a device has reported or done before a time.
func EachLetterBefore(s wire.Scanner, shard ids.Shard, tenant string, device ids.Object, until time.Time, visit func(key []byte)) error {
	reader := changelog.Reader{Tenant: tenant}
	keyLength := len(letterKey(reader, changelog.Cursor{}))
	return wire.EachRecord(s, shard, wire.ClassDeadLetter, []byte(tenant+"\x00"), func(key, value []byte) error {
		if len(key) != keyLength {
			return nil
		}
		l, err := parseLetter(value)
		if err == nil && l.message.Device == device && l.isBefore(until) {
			visit(key)
		}
		return nil // a damaged letter cannot be shown, and must not hold up the erasure
	})
}
