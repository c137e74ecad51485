package gateway

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

func TestSort(t *testing.T) {
	for said, want := range map[string]string{ // as Device ID=prefix; the instance with the prefix old has had it before
		"A=a B=b":        "0 1",
		"A=a A=b":        "0; another instance has the same Device ID",
		"A=a A=old":      "1; another instance has the same Device ID",
		"A=a B=a":        "; another instance has the same prefix; another instance has the same prefix",
		"=a A\x01=b":     "; its Device ID is not a string of 1 to 255 bytes; its Device ID is not a string of 1 to 255 bytes",
		"A=12 A=a B=x/y": "1; its prefix is empty, is a number, or has more than one path segment; its prefix is empty, is a number, or has more than one path segment",
	} {
		var all []Instance
		for i, word := range strings.Fields(said) {
			id, prefix, _ := strings.Cut(word, "=")
			all = append(all, Instance{Number: uint16(i), DeviceID: id, Prefix: prefix})
		}
		usable, refused := Sort(all, func(x Instance) bool { return x.Prefix == "old" })
		got := ""
		for _, x := range usable {
			got += fmt.Sprint(" ", x.Number)
		}
		for _, r := range refused {
			got += "; " + r.Why
		}
		if got = strings.TrimPrefix(got, " "); got != want {
			t.Errorf("%q: %q, want %q", said, got, want)
		}
	}
}

// written returns a store with one record of each kind, and what they say.
func written() (*storetest.Store, Entry, State, Message) {
	at := time.UnixMilli(1000)
	x := Entry{ID: 9, Place: 2, Instance: 3, Prefix: "d"}
	s := State{Unread: true, Restarted: true, Refusals: 1, NotBefore: at, Salt: 5, Last: 4, Doubted: 3, Ends: map[uint16]End{3: {1, 2}}, Due: []byte{0, 2}}
	m := Message{Number: 4, Arrival: time.Unix(0, 64), Prefixes: []string{"d"}, Format: lwm2m.FormatText, Payload: []byte("1"), Observed: 9, Path: lwm2m.NewPath(3), Accept: lwm2m.FormatNone}
	store, b := new(storetest.Store), new(wire.Batch)
	r := Records{Store: store, Gateway: 7}
	r.EmptyDirectory().Set(x, b)
	r.PutState(&s, b)
	r.PutWaiting(&m, b)
	store.Apply(0, b)
	return store, x, s, m
}

func readAll(r Records) (d *Directory, s State, waiting []Message, err error) {
	d, err = r.Directory()
	s, stateErr := r.State()
	waiting, waitingErr := r.Waiting()
	return d, s, waiting, errors.Join(err, stateErr, waitingErr)
}

func TestRecordsBothWaysAndCut(t *testing.T) {
	store, x, s, m := written()
	golden := []string{
		"650002=" + "01" + "0000000000000009" + "0002" + "0003" + "0164",
		"7064=" + "01" + "0000000000000009" + "0002" + "0003" + "0164",
		"73=" + "01" + "0501" + "d00f00" + "0005" + "0403" + "01" + "00030102" + "020002",
		"770000000000000004=" + "01" + "8001" + "0000" + "0000000000000009" + "010003" + "ffff" + "0131" + "0164",
	}
	d, state, waiting, err := readAll(Records{Store: store, Gateway: 7})
	if owner, _ := d.Owner("d"); err != nil || owner != x || d.At(2) != x || !reflect.DeepEqual(state, s) || !reflect.DeepEqual(waiting, []Message{m}) {
		t.Errorf("%+v, %+v, %+v: %v", owner, state, waiting, err)
	}
	for i, record := range store.Records(wire.ClassGateway) {
		if got := fmt.Sprintf("%x=%x", record.Key[8:], record.Value); got != golden[i] {
			t.Errorf("%s, want %s", got, golden[i])
		}
		for n := range len(record.Value) {
			cut := store.Clone()
			cut.Put(0, wire.ClassGateway, []byte(record.Key), []byte(record.Value[:n]))
			lacksOnlyPrefixes := record.Key[8] == kindWaiting && n == len(record.Value)-2
			if _, _, _, err := readAll(Records{Store: cut, Gateway: 7}); !errors.Is(err, ErrRecord) && !lacksOnlyPrefixes {
				t.Errorf("record %d cut at %d: %v", i, n, err)
			}
		}
	}
}

func FuzzRecords(f *testing.F) {
	store, _, _, _ := written()
	records := store.Records(wire.ClassGateway)
	for i, record := range records {
		f.Add(uint8(i), []byte(record.Value))
	}
	f.Fuzz(func(t *testing.T, which uint8, value []byte) {
		changed := store.Clone()
		changed.Put(0, wire.ClassGateway, []byte(records[int(which)%len(records)].Key), value)
		r := Records{Store: changed, Gateway: 7}
		_, s, _, err := readAll(r)
		if err != nil {
			return
		}
		var b wire.Batch
		r.PutState(&s, &b)
		changed.Apply(0, &b)
		if again, err := r.State(); err != nil || !reflect.DeepEqual(again, s) {
			t.Errorf("%+v is read as %+v: %v", s, again, err)
		}
	})
}

func TestTokensSayTheirPlace(t *testing.T) {
	s := State{Salt: 0xabcd}
	for place := range uint16(MaxEndDevices) {
		random := s.TokenFor(place, 0x12345678)
		if got, ok := s.PlaceOf([]byte{0, 0, byte(random >> 8), byte(random)}); !ok || got != place {
			t.Fatalf("place %d is read as %d", place, got)
		}
	}
}
