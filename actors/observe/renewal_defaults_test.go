package observe

import (
	"encoding/hex"
	"slices"
	"testing"
	"time"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

func TestDefaultPeriodsOfSeveralAccounts(t *testing.T) {
	d := RenewalDefaults{{0, 5, 60}, {1, 0, 600}}
	for _, tc := range []struct {
		listed     []uint16
		pmin, pmax time.Duration
	}{{[]uint16{0}, 5, 60}, {[]uint16{1}, 0, 600}, {[]uint16{0, 1}, 5, 600}, {nil, 5, 600}, {[]uint16{0, 2}, 5, 0}} {
		var list link.ObjectList
		for _, instance := range tc.listed {
			list.Objects = append(list.Objects, link.Object{Path: lwm2m.NewPath(1, instance)})
		}
		if pmin, pmax := d.Periods(&list); pmin != tc.pmin*time.Second || pmax != tc.pmax*time.Second {
			t.Errorf("accounts %v: pmin %s, pmax %s", tc.listed, pmin, pmax)
		}
	}
}

func TestGoldenDefaultsAndCuts(t *testing.T) {
	var d RenewalDefaults
	if !d.Set(lwm2m.NewPath(1, 2, 2), 5) || !d.Set(lwm2m.NewPath(1, 2, 3), 300) || d.Set(lwm2m.NewPath(1, 2, 3), 300) {
		t.Error("only a new value is a change")
	}
	b := d.Append(nil)
	if f := wire.NewFields(b); hex.EncodeToString(b) != "000205ac02" || !slices.Equal(ParseRenewalDefaults(&f), d) {
		t.Errorf("the record is %x", b)
	}
	for n := 1; n < len(b); n++ {
		f := wire.NewFields(b[:n])
		if ParseRenewalDefaults(&f); f.Err() == nil {
			t.Errorf("% x is accepted", b[:n])
		}
	}
	if d.Forget(lwm2m.NewPath(1, 0)) || !d.Forget(lwm2m.NewPath(1)) || len(d) > 0 {
		t.Errorf("%v is left", d)
	}
}
