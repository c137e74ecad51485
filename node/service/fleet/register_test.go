package fleet

import (
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
)

func TestAddingARegisteredDeviceKeepsItsSettings(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.sealKeys(t)
		id := n.device("meter", func(r *endpoint.Registration, _ *endpoint.Contact) {
			r.Settings.Fragments = `{"c8y_RequiredAvailability":{"responseInterval":-1},"name":"Cellar","type":"old"}`
			r.Settings.Interval = -1
		})
		_, err := n.Register(t.Context(), provision.Device{Endpoint: "meter", Mode: provision.NoSec, Type: "new"}, api.IdempotencyKey{})
		if err != nil {
			t.Fatal(err)
		}
		r, _, err := n.records(id)
		if err != nil {
			t.Fatal(err)
		}
		const want = `{"c8y_RequiredAvailability":{"responseInterval":-1},"name":"Cellar","type":"new"}`
		if got := r.Record.Settings; got.Fragments != want || got.Interval != -1 {
			t.Errorf("the fragments are %s and the interval is %d, want %s and -1", got.Fragments, got.Interval, want)
		}
	})
}
