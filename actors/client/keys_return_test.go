package client

import (
	"errors"
	"fmt"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/internal/domain/provision"
)

func TestEveryReplacedKeyIsRecognized(t *testing.T) {
	d := newKeyedDevice(t)
	withKey := func(n int) provision.Device {
		edited := d.configuration()
		edited.PSKKey = provision.NewKey(fmt.Appendf(nil, "the key of list %d", n))
		return edited
	}
	for n := range 10 {
		d.check(d.edit(withKey(n)))
	}
	for n := range 9 {
		err := d.edit(withKey(n))
		if !errors.Is(err, endpoint.ErrSupersededKey) {
			t.Errorf("key %d: got %v", n, err)
		}
	}
}
