package keyring

import (
	"encoding/hex"
	"errors"
	"reflect"
	"testing"

	"dormouse/codec/wire"
)

func TestOnlyKeysThatLeftTheServerCountTowardsTheLimit(t *testing.T) {
	var r Ring
	for serial := range uint64(2 * MaxOlder) {
		err := r.Server.Rotate(Key{Serial: serial})
		if err != nil {
			t.Fatal(serial, err)
		}
		if serial%2 == 1 {
			r.Offer(false)
		}
	}
	err := r.Server.Rotate(Key{Serial: 6})
	if !errors.Is(err, ErrTooMany) {
		t.Errorf("got %v", err)
	}
	r.UseServerKey(2)
	want := Account{Progress: Offered, Older: []Key{{Serial: 4}, {Serial: 2}}, Ended: []Key{{Serial: 0}}}
	if !reflect.DeepEqual(r.Server, want) {
		t.Errorf("got %+v", r.Server)
	}
}

func TestFirstEndedKeyIsNeverForgotten(t *testing.T) {
	var a Account
	for serial := range uint64(9) {
		a.Replace(Key{Serial: serial})
	}
	if len(a.Older) > 0 || !reflect.DeepEqual(a.LikelyEnded(), []Key{{Serial: 8}, {Serial: 7}, {Serial: 0}}) {
		t.Errorf("got %+v", a)
	}
}

func TestSecondRotationDoesNotHideALostKey(t *testing.T) {
	for used, want := range map[uint64]State{1: StateReverted, 2: StateWaiting} {
		r := Ring{Bootstrap: Account{Progress: Delivered, Older: []Key{{Serial: 1}}}}
		err := r.Bootstrap.Rotate(Key{Serial: 2})
		r.UseBootstrapKey(used)
		if err != nil || r.State() != want {
			t.Errorf("after a use of key %d: %s, %v", used, r.State().Text(), err)
		}
	}
}

func FuzzRecord(f *testing.F) {
	example := Ring{
		Server:   Account{Progress: Offered, Older: []Key{{"a", []byte{0xbb}, 7}}},
		Delivery: Delivery{HasBegun: true, Requests: 1, Registration: 3},
	}
	if got := hex.EncodeToString(example.Append(nil)); got != "02000000000401"+"000003"+"0107016101bb"+"000000" {
		f.Fatal(got)
	}
	f.Add(example.Append(nil))
	f.Fuzz(func(t *testing.T, record []byte) {
		fields := wire.NewFields(record)
		r := Parse(&fields)
		if fields.Err() != nil {
			return
		}
		fields = wire.NewFields(r.Append(nil))
		again := Parse(&fields)
		if !reflect.DeepEqual(r, again) || r.State().Text() == "" {
			t.Errorf("%+v became %+v", r, again)
		}
	})
}
