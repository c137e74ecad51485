package fleet

import (
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

// A list may show statuses that are somewhat old, but an action must find a device whose status has just changed.
func TestCurrentSearchReadsTheStatusesAgain(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.useTables()
		var contact *endpoint.Contact
		id := n.device("meter", func(_ *endpoint.Registration, c *endpoint.Contact) { contact = c })
		count := func(isCurrent bool) int {
			s := mustParseSearch(t, "state:suspended")
			s.Current = isCurrent
			found, err := n.Find(t.Context(), s, api.Page{Size: 10})
			if err != nil || !found.None() {
				t.Fatal(found.Gaps, err)
			}
			return len(found.Devices)
		}
		if got := count(false); got != 0 {
			t.Fatalf("%d devices are suspended at first", got)
		}
		contact.Suspended = true
		n.put(n.env.Shards.Of(id), wire.ClassContact, wire.EndpointKey(id), contact.Append(nil))
		pass(time.Millisecond)
		if listed, selected := count(false), count(true); listed != 0 || selected != 1 {
			t.Errorf("the list has %d devices and the selection %d, want 0 and 1", listed, selected)
		}
	})
}
