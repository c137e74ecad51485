package subscriptions

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/target"
)

// recordVersion is the first byte of the value of each record that a subscription stores in a shard.
// These records have the class wire.ClassDeadLetter and the following keys
// (docs/formats/subscriptions.md):
//
//	tenant 0 id(8)                    -> tally
//	tenant 0 id(8) 0                  -> losses
//	tenant 0 id(8) 0 0                -> session for commands
//	tenant 0 id(8) number(8) place(2) -> dead letter
const recordVersion = 1

// These constants limit the dead letters of one subscription in one shard. When a limit is exceeded,
// the oldest dead letters are deleted.
const (
	maxLetters      = 1000
	maxLettersBytes = 2 << 20
	maxKeptData     = 128 << 10 // bytes of data in a dead letter or recent message; larger data is omitted
)

func letterKey(r feed.Reader, at changelog.Cursor) []byte { return at.Append(r.Key()) }

// letterRange returns the key range that contains all dead letters of a subscription's log reader.
func letterRange(r feed.Reader) (from, to []byte) {
	return letterKey(r, changelog.Cursor{}), wire.PrefixEnd(r.Key())
}

// scanLetters calls visit with the log position and the encoded value of each dead letter that a reader
// has in a shard, oldest first.
func scanLetters(state wire.Reader, shard ids.Shard, r feed.Reader, visit func(at changelog.Cursor, value []byte)) error {
	from, to := letterRange(r)
	prefix := len(r.Key())
	return state.Scan(shard, wire.ClassDeadLetter, from, to, false, func(key, value []byte) bool {
		f := wire.NewFields(key[prefix:])
		visit(changelog.ReadCursor(&f), value)
		return true
	})
}

// tally holds a subscription's delivery statistics for one shard. It is saved together with the log
// cursor.
type tally struct {
	delivered uint64
	lastMail  time.Time // when the last email was sent; set only in the home shard of a mail subscription
}

func (t tally) append(dst []byte) []byte {
	return wire.AppendTime(binary.AppendUvarint(append(dst, recordVersion), t.delivered), t.lastMail)
}

func parseTally(value []byte) (tally, error) {
	f := wire.NewFields(value)
	if f.Byte() != recordVersion {
		f.Fail()
	}
	t := tally{f.Uvarint(), f.Time()}
	if err := f.Err(); err != nil {
		return tally{}, fmt.Errorf("cannot read the delivery counts: %w", err)
	}
	return t, nil
}

// letter is a copy of a message to which a target has responded. It is either a dead letter, which the
// target rejected, or a recently delivered message.
type letter struct {
	answered time.Time
	reason   string
	message  feed.Message // has no Data if the data exceeded maxKeptData
}

// newLetter returns a letter for a message to which the target responded at time now. It copies the
// message's data, so that the letter does not keep the whole batch in memory.
func newLetter(now time.Time, m *feed.Message, reason string) *letter {
	l := &letter{now, reason, *m}
	l.message.Data = nil
	l.message.Measurement = nil
	if len(m.Data) <= maxKeptData {
		l.message.Data = bytes.Clone(m.Data)
	}
	return l
}

// size returns the approximate size of the letter in bytes, or 0 if l is nil.
func (l *letter) size() int {
	if l == nil {
		return 0
	}
	return 100 + len(l.reason) + len(l.message.Endpoint) + len(l.message.Data)
}

func (l *letter) append(dst []byte) []byte {
	m := &l.message
	dst = wire.AppendTime(wire.AppendTime(append(dst, recordVersion), l.answered), m.Time)
	dst = binary.BigEndian.AppendUint64(binary.AppendUvarint(dst, uint64(m.Kind)), uint64(m.Device))
	for _, text := range []string{l.reason, m.ID, m.Source, m.Type, m.Endpoint} {
		dst = wire.AppendText(dst, text)
	}
	return append(dst, m.Data...)
}

// parseLetter decodes a stored dead letter. The result shares no memory with value.
func parseLetter(value []byte) (*letter, error) {
	f := wire.NewFields(value)
	if f.Byte() != recordVersion {
		f.Fail()
	}
	l := new(letter)
	m := &l.message
	l.answered = f.Time()
	m.Time = f.Time()
	m.Kind = changelog.Kinds(f.Uvarint())
	m.Device = ids.Object(f.Uint64())
	l.reason = f.Text()
	m.ID = f.Text()
	m.Source = f.Text()
	m.Type = f.Text()
	m.Endpoint = f.Text()
	m.Data = bytes.Clone(f.Rest())
	if err := f.Err(); err != nil {
		return nil, fmt.Errorf("cannot read a dead letter: %w", err)
	}
	return l, nil
}

// present converts the letter to its API representation, with the message in the format that the given
// target uses.
func (l *letter) present(to *target.Config) Sent {
	m := &l.message
	sent := Sent{ID: m.ID, Time: l.answered.UTC().Truncate(time.Millisecond), Kind: m.KindName(), Endpoint: m.Endpoint, Reason: l.reason}
	if m.Device != 0 {
		sent.DeviceID = m.Device.String()
	}
	if len(m.Data) > 0 {
		sent.Message = formatMessage(to, m)
	}
	return sent
}

// formatMessage returns the payload of a message in the target's format: either a complete CloudEvent
// or only its data.
func formatMessage(to *target.Config, m *feed.Message) []byte {
	if to.Format == "data" {
		return m.Data
	}
	return m.AppendCloudEvent(nil)
}
