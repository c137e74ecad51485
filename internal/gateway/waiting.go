package gateway

import (
	"bytes"
	"encoding/binary"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// Bounds of the messages of a gateway that wait. One message alone may be larger.
const (
	MaxWaiting      = 1000
	MaxWaitingBytes = 256 << 10
)

// Message is a Send or a notification with values that wait for their owner. It is kept as it
// came, because only the owner's objects tell the types of its values.
type Message struct {
	Number   uint64
	Arrival  time.Time
	Prefixes []string // whose values wait
	Format   lwm2m.Format
	Payload  []byte

	// Of a notification: who was observed, where, and in which format.
	Observed ids.Endpoint
	Path     lwm2m.Path
	Accept   lwm2m.Format
}

// HasRoom reports that a further message with a payload of that size may wait.
func HasRoom(waiting []Message, size int) bool {
	for i := range waiting {
		size += len(waiting[i].Payload)
	}
	return len(waiting) == 0 || len(waiting) < MaxWaiting && size <= MaxWaitingBytes
}

// Waiting reads the messages, the oldest first.
func (r Records) Waiting() (list []Message, err error) {
	err = r.each(kindWaiting, func(key []byte, f *wire.Fields) {
		number := wire.NewFields(key)
		m := Message{Number: number.Uint64(), Arrival: time.Unix(0, f.Varint()), Format: lwm2m.Format(f.Uint16())}
		m.Observed, m.Path, m.Accept = ids.Endpoint(f.Uint64()), f.Path(), lwm2m.Format(f.Uint16())
		for m.Payload = bytes.Clone(f.Bytes()); f.Len() > 0 && !f.CutOff(); {
			m.Prefixes = append(m.Prefixes, f.Text())
		}
		list = append(list, m)
	})
	return list, err
}

// PutWaiting writes a message, or deletes one of which nothing waits any more.
func (r Records) PutWaiting(m *Message, b *wire.Batch) {
	key := binary.BigEndian.AppendUint64(r.key(kindWaiting), m.Number)
	if len(m.Prefixes) == 0 {
		b.Delete(wire.ClassGateway, key)
		return
	}
	record := binary.BigEndian.AppendUint16(binary.AppendVarint([]byte{recordVersion}, m.Arrival.UnixNano()), uint16(m.Format))
	record = binary.BigEndian.AppendUint16(lwm2m.AppendPath(m.Observed.Append(record), m.Path), uint16(m.Accept))
	record = wire.AppendText(record, string(m.Payload))
	for _, prefix := range m.Prefixes {
		record = wire.AppendText(record, prefix)
	}
	b.Put(wire.ClassGateway, key, record)
}
