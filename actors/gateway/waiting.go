package gateway

import (
	"bytes"
	"encoding/binary"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// The limits on the number and the total payload size of one gateway's queued messages. A single
// message may exceed the size limit if no other message is queued.
const (
	MaxWaiting      = 1000
	MaxWaitingBytes = 256 << 10
)

// Message is a Send or a notification from a gateway that is queued until it is known which end devices its
// values came from. The payload is stored undecoded, because decoding needs the data types from each end
// device's objects.
type Message struct {
	Number   uint64
	Arrival  time.Time
	Prefixes []string // the prefixes whose values are still waiting
	Format   lwm2m.Format
	Payload  []byte

	// These fields are set only for a notification: the observed end device, the observed path and the
	// requested content format.
	Observed ids.Endpoint
	Path     lwm2m.Path
	Accept   lwm2m.Format
}

// HasRoom reports whether another message with a payload of size bytes may be queued in addition to the
// waiting messages.
func HasRoom(waiting []Message, size int) bool {
	for i := range waiting {
		size += len(waiting[i].Payload)
	}
	return len(waiting) == 0 || len(waiting) < MaxWaiting && size <= MaxWaitingBytes
}

// Waiting reads the gateway's queued messages from the store, oldest first.
func (r Records) Waiting() (list []Message, err error) {
	err = r.each(kindWaiting, func(key []byte, f *wire.Fields) {
		number := wire.NewFields(key)
		m := Message{Number: number.Uint64(), Arrival: time.Unix(0, f.Varint()), Format: lwm2m.Format(f.Uint16())}
		m.Observed = ids.Endpoint(f.Uint64())
		m.Path = f.Path()
		m.Accept = lwm2m.Format(f.Uint16())
		for m.Payload = bytes.Clone(f.Bytes()); f.Len() > 0 && !f.CutOff(); {
			m.Prefixes = append(m.Prefixes, f.Text())
		}
		list = append(list, m)
	})
	return list, err
}

// PutWaiting adds a write of the queued gateway message m to the batch. If none of the message's values is
// still waiting to be attributed to an end device, it deletes the message instead.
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
