package endpoint

import (
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
)

// A deleted device keeps no record, so its registration count starts again at a random value.
// Without that, the first location after every deletion would be the same.
func TestADeletedDeviceRegistersAtARandomLocation(t *testing.T) {
	m := newMeter(t, measured)
	deleteAndRegister := func(random uint32) ids.Location {
		m.handle(&Remove{Reply: func([]string, error) {}})
		m.restart()
		m.env.Random = func() uint32 { return random }
		m.register("</3303/0>")
		answers := m.answers()
		if answers != "2.01 " {
			t.Fatalf("the Register is answered with %q", answers)
		}
		return m.e.reg().Location(m.e.id)
	}
	update := func(at ids.Location) string {
		request := m.post("rd", lwm2m.FormatLink, nil)
		request.Add(coap.OptUriPath, at.Append(nil))
		m.receive(request)
		return m.answers()
	}

	before := deleteAndRegister(10)
	after := deleteAndRegister(200)
	if before.Count != 11 || after.Count != 201 {
		t.Errorf("the locations have the counts %d and %d, want 11 and 201", before.Count, after.Count)
	}
	answers := update(before) + update(after)
	if answers != "4.04 2.04 " {
		t.Errorf("Updates at the old and the new location are answered with %q", answers)
	}
}
