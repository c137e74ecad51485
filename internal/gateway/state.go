package gateway

import (
	"bytes"
	"encoding/binary"
	"maps"
	"slices"
	"time"

	"dormouse/codec/wire"
)

// State is the part of a gateway's records that changes often.
type State struct {
	Unread    bool // the object is to be read
	Outdated  bool // the gateway has reported a change: nothing is believed of a prefix until then
	Restarted bool // it has registered, and so has forgotten what its end devices were told
	Refusals  uint8
	NotBefore time.Time // of the next Read, after those refusals

	Back time.Time // when it returned from a silence. That of its end devices counts from here
	Salt uint16    // hides the place in a token

	// Messages that wait are numbered from 1. A report is placed among them by the number of the last one before it.
	Last    uint64
	Doubted uint64         // at the newest report of a change
	Ends    map[uint16]End // by instance, since the last reading

	Due []byte // for each place, how much its end device wants to ask
}

// State reads it.
func (r Records) State() (s State, err error) {
	_, err = r.read(r.key(kindState), func(f *wire.Fields) {
		flags := f.Byte()
		s = State{Unread: flags&1 != 0, Outdated: flags&2 != 0, Restarted: flags&4 != 0}
		s.Refusals, s.NotBefore, s.Back, s.Salt, s.Last, s.Doubted = f.Byte(), f.Time(), f.Time(), f.Uint16(), f.Uvarint(), f.Uvarint()
		for n := f.Uvarint(); n > 0 && !f.CutOff(); n-- {
			s.setEnd(f.Uint16(), End{f.Uvarint(), f.Uvarint()})
		}
		if s.Due = bytes.Clone(f.Bytes()); len(s.Due) > MaxEndDevices {
			f.Fail()
		}
	})
	return s, err
}

// PutState writes it.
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

// SetDue notes how much an end device wants to ask, and reports whether that is a change.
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

// The pause after a refused Read doubles from firstPause, maxDoublings times at most: up to 43 min.
const (
	firstPause   = 10 * time.Second
	maxDoublings = 8
)

// Refused pauses the next Read.
func (s *State) Refused(now time.Time) {
	s.NotBefore, s.Refusals = now.Add(firstPause<<s.Refusals), min(s.Refusals+1, maxDoublings)
}

// TokenFor makes the random half of a token say the place of an end device. Who does not know the salt
// must still guess all of it.
func (s *State) TokenFor(place uint16, random uint32) uint32 {
	return random<<placeBits | uint32(place^s.Salt)&(1<<placeBits-1)
}

// PlaceOf returns the place that the last bytes of a token say.
func (s *State) PlaceOf(token []byte) (place uint16, ok bool) {
	if len(token) < 4 {
		return 0, false
	}
	place = (binary.BigEndian.Uint16(token[len(token)-2:]) ^ s.Salt) & (1<<placeBits - 1)
	return place, place < MaxEndDevices
}
