package subscriptions

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/changelog"
	"dormouse/node/internal/dataout/feed"
	"dormouse/node/internal/dataout/target"
)

// A subscription has these records of wire.ClassDeadLetter in each shard (docs/formats/subscriptions.md):
//
//	tenant 0 id(8)                    -> tally
//	tenant 0 id(8) 0                  -> losses
//	tenant 0 id(8) 0 0                -> session for commands
//	tenant 0 id(8) number(8) place(2) -> dead letter
const recordVersion = 1

// Bounds of the dead letters of one subscription in one shard. The oldest go first.
const (
	maxLetters      = 1000
	maxLettersBytes = 2 << 20
	maxKeptData     = 128 << 10 // of a dead letter or a recent message; larger data is not kept
)

func letterKey(r feed.Reader, at changelog.Cursor) []byte { return at.Append(r.Key()) }

// letterRange returns the bounds of the keys of a reader's dead letters.
func letterRange(r feed.Reader) (from, to []byte) {
	return letterKey(r, changelog.Cursor{}), wire.PrefixEnd(r.Key())
}

// scanLetters calls visit for the dead letters of a reader in a shard, the oldest first.
func scanLetters(state changelog.State, shard ids.Shard, r feed.Reader, visit func(at changelog.Cursor, value []byte)) error {
	from, to := letterRange(r)
	prefix := len(r.Key())
	return state.Scan(shard, wire.ClassDeadLetter, from, to, false, func(key, value []byte) bool {
		f := wire.NewFields(key[prefix:])
		visit(changelog.ReadCursor(&f), value)
		return true
	})
}

// tally counts what has happened to a subscription in one shard. It is saved with the cursor.
type tally struct {
	delivered uint64
	lastMail  time.Time // only in the home shard of a subscription to mail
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
		return tally{}, fmt.Errorf("subscriptions: reading a tally: %w", err)
	}
	return t, nil
}

// letter is a copy of a message that a target has answered: a dead letter, or a recent message.
type letter struct {
	answered time.Time
	reason   string
	message  feed.Message // without Data if that was too large
}

// newLetter copies the message's data, so that the letter does not keep its batch in memory.
func newLetter(now time.Time, m *feed.Message, reason string) *letter {
	l := &letter{now, reason, *m}
	if l.message.Data, l.message.Measurement = nil, nil; len(m.Data) <= maxKeptData {
		l.message.Data = bytes.Clone(m.Data)
	}
	return l
}

// size is about the bytes of the letter, and 0 for nil.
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

// parseLetter copies what it keeps of value.
func parseLetter(value []byte) (*letter, error) {
	f := wire.NewFields(value)
	if f.Byte() != recordVersion {
		f.Fail()
	}
	l := new(letter)
	m := &l.message
	l.answered, m.Time, m.Kind, m.Device = f.Time(), f.Time(), changelog.Kinds(f.Uvarint()), ids.Object(f.Uint64())
	l.reason, m.ID, m.Source, m.Type, m.Endpoint = f.Text(), f.Text(), f.Text(), f.Text(), f.Text()
	m.Data = bytes.Clone(f.Rest())
	if err := f.Err(); err != nil {
		return nil, fmt.Errorf("subscriptions: reading a dead letter: %w", err)
	}
	return l, nil
}

// present returns the letter as the API shows it, in the format of a target.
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

// formatMessage returns a message as a target sends it.
func formatMessage(to *target.Config, m *feed.Message) []byte {
	if to.Format == "data" {
		return m.Data
	}
	return m.AppendCloudEvent(nil)
}
