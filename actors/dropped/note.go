// Package dropped defines the note that records queued work which the server has dropped: unfinished
// operations, and acknowledged data that had not been stored yet.
//
//	batch that drops the work ── Put ──▶ note in the shard ──▶ event and alarm of the tenant ── Delete
//
// The note is written in the same batch that drops the work, so a crash cannot separate the two. The
// package performs no I/O. Package node/service/telemetry reads the notes and notifies the
// tenant. The stored format is described in docs/formats/dropped.md.
package dropped

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Cause identifies why queued work was dropped. Its string values are stored and appear in the API.
type Cause string

// These are the causes for which queued work can be dropped.
const (
	Deleted         Cause = "deleted"
	Moved           Cause = "moved"
	Released        Cause = "released"
	NameTaken       Cause = "nameTaken"
	DecoderRemoved  Cause = "decoderRemoved"
	DecoderFull     Cause = "decoderFull"
	ModelUnknown    Cause = "modelUnknown"
	DecoderUnmapped Cause = "decoderUnmapped"
)

var reasons = map[Cause]string{
	Deleted:         "the device was deleted",
	Moved:           "the device was moved to another tenant",
	Released:        "the device's endpoint name was released",
	NameTaken:       "another tenant has registered the device's released endpoint name",
	DecoderRemoved:  "the decoder was removed",
	DecoderFull:     "the decoder's queue was full, and newer payloads needed the space",
	ModelUnknown:    "a decoder's filter needs the device's model, and a limit for payloads that wait for the model was reached",
	DecoderUnmapped: "a decoder was taken out of the mapping while payloads for it were waiting for the device's model",
}

// Work contains the number of dropped items of each kind.
type Work struct {
	Operations      int `json:"operations,omitempty"`      // unfinished operations
	Payloads        int `json:"payloads,omitempty"`        // payloads that were waiting for a decoder
	DeadLetters     int `json:"deadLetters,omitempty"`     // payloads that a decoder had failed to decode
	GatewayMessages int `json:"gatewayMessages,omitempty"` // messages that were waiting for a gateway's list of end devices
	Values          int `json:"values,omitempty"`          // values of a large message that was being stored in parts
	Notifications   int `json:"notifications,omitempty"`   // block-wise notifications whose remaining blocks had not arrived
}

// Note records which queued work of a tenant was dropped, and when and why.
type Note struct {
	Tenant  string    `json:"tenant,omitempty"` // the name as stored in records, where "" is the management tenant
	Time    time.Time `json:"time"`
	Cause   Cause     `json:"cause"`
	Device  string    `json:"deviceId,omitempty"` // the ID of the device's managed object; "" for a decoder's queue
	Name    string    `json:"deviceName,omitempty"`
	Decoder string    `json:"decoder,omitempty"`
	Work
}

// NeedsAlarm reports whether the dropped work warrants an alarm, which is the case if the tenant has lost
// device data without having asked for its deletion.
func (n *Note) NeedsAlarm() bool {
	return n.Cause != Deleted && n.Work != Work{Operations: n.Operations}
}

// Text returns a sentence for users that describes the dropped work and the cause.
func (n *Note) Text() string {
	var items []string
	for _, kind := range []struct {
		count     int
		one, many string
	}{
		{n.Operations, "unfinished operation", "unfinished operations"},
		{n.Payloads, "undecoded payload", "undecoded payloads"},
		{n.DeadLetters, "dead letter", "dead letters"},
		{n.GatewayMessages, "message with values of end devices", "messages with values of end devices"},
		{n.Values, "value of a large message", "values of a large message"},
		{n.Notifications, "incomplete notification", "incomplete notifications"},
	} {
		if kind.count == 1 {
			items = append(items, "1 "+kind.one)
		} else if kind.count > 1 {
			items = append(items, fmt.Sprint(kind.count, " ", kind.many))
		}
	}
	subject := "the device " + n.Name
	if n.Device == "" {
		subject = "the decoder " + n.Decoder
	}
	return fmt.Sprintf("Queued work of %s was dropped, because %s: %s.", subject, reasons[n.Cause], strings.Join(items, ", "))
}

// Prefix is the common prefix of the keys under which notes are stored in wire.ClassMeta.
const Prefix = "dropped "

const recordVersion = 1

// ErrRecord is returned by Parse if the stored bytes are not a valid note.
var ErrRecord = errors.New("malformed record")

// Put adds the write of the note to a batch. id becomes part of the note's key, and must be unique
// within the batch's shard.
func (n *Note) Put(b *wire.Batch, id ids.Operation) {
	record, _ := json.Marshal(n) // cannot fail for strings, numbers and the server's own time
	b.Put(wire.ClassMeta, id.Append([]byte(Prefix)), append([]byte{recordVersion}, record...))
}

// Parse decodes a note that Note.Put stored. It returns ErrRecord if the record is malformed.
func Parse(record []byte) (n Note, err error) {
	if len(record) == 0 || record[0] != recordVersion || json.Unmarshal(record[1:], &n) != nil {
		return Note{}, ErrRecord
	}
	return n, nil
}
