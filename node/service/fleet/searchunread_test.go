package fleet

import (
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/node/api"
)

func TestSearchCountsTheDevicesThatHaveNotBeenRead(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.useTables()
		add := func(name, tenant, fragments string, hasPendingReads bool) {
			n.device(name, func(r *endpoint.Registration, c *endpoint.Contact) {
				r.Tenant = tenant
				r.Settings.Fragments = fragments
				c.Unread = hasPendingReads
			})
		}
		add("lamp-read", "", `{"c8y_Hardware":{"model":"L1"}}`, true)
		add("lamp-nameless", "", "", false)
		add("lamp-unread", "", "", true)
		add("lamp-foreign", "acme", "", true)
		add("meter-unread", "", "", true)
		for filter, want := range map[string]int64{"": 2, "hw:L1": 2, "-fw:<2.0": 2, "lamp hw:L1": 1, "pump fw:<2.0": 0} {
			found, err := n.Find(t.Context(), mustParseSearch(t, filter), api.Page{Size: 10})
			if err != nil || found.Unread != want {
				t.Errorf("%q: %d devices are unread, want %d; %v", filter, found.Unread, want, err)
			}
		}
	})
}
