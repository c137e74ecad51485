package client

import (
	"errors"
	"fmt"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/internal/domain/provision"
)

func TestEveryReplacedKeyIsRecognized(t *testing.T) {
	for level, wantRejected := range map[format.Level]int{format.Seventh: 2, format.Eighth: 9} {
		d := newKeyedDevice(t)
		d.env.Level = func() format.Level { return level }
		withKey := func(n int) provision.Device {
			edited := d.configuration()
			edited.PSKKey = provision.NewKey(fmt.Appendf(nil, "the key of list %d", n))
			return edited
		}
		for n := range 10 {
			d.check(d.edit(withKey(n)))
		}
		rejected := 0
		for n := 8; n >= 0 && errors.Is(d.edit(withKey(n)), endpoint.ErrSupersededKey); n-- {
			rejected++
		}
		if rejected != wantRejected {
			t.Errorf("level %d: %d earlier keys were rejected, want %d", level, rejected, wantRejected)
		}
	}
}
