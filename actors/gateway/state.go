package gateway

import (
	"bytes"
	"encoding/binary"
	"maps"
	"slices"
	"time"

	"dormouse/codec/wire"
)

// State is the frequently changing part of a gateway's stored data.
type State struct {
	Unread    bool // the Gateway object has to be read
	Outdated  bool // the gateway has reported a change, so no prefix is trusted until that Read
	Restarted bool // the gateway has registered again, and has lost what its end devices were told
	Refusals  uint8
	NotBefore time.Time // the earliest time for the next Read, after Refusals rejected Reads

	Back time.Time // when the gateway returned from a silence; its end devices' silence counts from then
	Salt uint16    // obscures the directory index in a token

	// Last is the number of the newest queued message; messages are numbered from 1. A report of a
	// change is ordered among the messages by the value that Last had when the report arrived.
	Last    uint64
	Doubted uint64         // the value of Last at the most recent report of a change
	Ends    map[uint16]End // the instances that have disappeared since the last read of /25

	Due []byte // for each directory index, how urgently the end device has requests to send
}

// State reads the gateway's State from the store. It returns the zero State if none is stored.
func (r Records) State() (s State, err error) {
	_, err = r.read(r.key(kindState), func(f *wire.Fields) {
		flags := f.Byte()
		s = State{Unread: flags&1 != 0, Outdated: flags&2 != 0, Restarted: flags&4 != 0}
		s.Refusals = f.Byte()
		s.NotBefore = f.Time()
		s.Back = f.Time()
		s.Salt = f.Uint16()
		s.Last = f.Uvarint()
		s.Doubted = f.Uvarint()
		for n := f.Uvarint(); n > 0 && !f.CutOff(); n-- {
			s.setEnd(f.Uint16(), End{f.Uvarint(), f.Uvarint()})
		}
		s.Due = bytes.Clone(f.Bytes())
		if len(s.Due) > MaxEndDevices {
			f.Fail()
		}
	})
	return s, err
}

// PutState adds a write of the gateway's State to the batch.
func (r Records) PutState(s *State, b *wire.Batch) {
	record := []byte{recordVersion, 0, s.Refusals}
	for i, flag := range [...]bool{s.Unread, s.Outdated, s.Restarted} {
		if flag {
			record[1] |= 1 << i
		}
	}
	record = binary.BigEndian.AppendUint16(wire.AppendTime(wire.AppendTime(record, s.NotBefore), s.Back), s.Salt)
	record = binary.AppendUvarint(binary.AppendUvarint(binary.AppendUvarint(record, s.Last), s.Doubted), uint64(len(s.Ends)))
	for _, instance := range slices.Sorted(maps.Keys(s.Ends)) {
		end := s.Ends[instance]
		record = binary.AppendUvarint(binary.AppendUvarint(binary.BigEndian.AppendUint16(record, instance), end.First), end.Last)
	}
	b.Put(wire.ClassGateway, r.key(kindState), wire.AppendText(record, string(s.Due)))
}

// SetDue records how urgently requests must be sent to one end device of the gateway, and reports whether the
// urgency has changed. The argument place is the end device's index in the gateway's directory, and the
// argument due is the urgency.
func (s *State) SetDue(place uint16, due byte) bool {
	if int(place) >= len(s.Due) {
		if due == 0 {
			return false
		}
		s.Due = append(s.Due, make([]byte, int(place)+1-len(s.Due))...)
	}
	before := s.Due[place]
	s.Due[place] = due
	s.Due = bytes.TrimRight(s.Due, "\x00")
	return before != due
}

// The delay after a rejected Read of the Gateway object starts at firstPause and doubles at most
// maxDoublings times, up to 43 min.
const (
	firstPause   = 10 * time.Second
	maxDoublings = 8
)

// Refused records that the gateway rejected a Read of the Gateway object, and delays the next Read with
// exponential backoff.
func (s *State) Refused(now time.Time) {
	s.NotBefore = now.Add(firstPause << s.Refusals)
	s.Refusals = min(s.Refusals+1, maxDoublings)
}

// TokenFor returns the random half of the CoAP token for a request to an end device, with the device's index
// in the gateway's directory embedded in the low bits. The index is masked with a salt kept in the State, so
// an attacker who does not know the salt still has to guess all bits.
func (s *State) TokenFor(place uint16, random uint32) uint32 {
	return random<<placeBits | uint32(place^s.Salt)&(1<<placeBits-1)
}

// PlaceOf extracts the directory index of an end device from the last bytes of a token that was built
// with TokenFor. ok is false if the token is too short or the index is out of range.
func (s *State) PlaceOf(token []byte) (place uint16, ok bool) {
	if len(token) < 4 {
		return 0, false
	}
	place = (binary.BigEndian.Uint16(token[len(token)-2:]) ^ s.Salt) & (1<<placeBits - 1)
	return place, place < MaxEndDevices
}
