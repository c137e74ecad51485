package overload

import (
	"math"
	"strings"
	"testing"
)

func TestOrderOfColdDevices(t *testing.T) {
	// A datagram is its tenant and its device, followed by * if it is cold, or by ! if it is urgent.
	for name, c := range map[string]struct{ come, warmed, leave string }{
		"warm devices go first":               {"a1* a2 a3* a4", "", "a2 a4 a1* a3*"},
		"a tenant with only cold devices":     {"a1 a2 a3 b4* b5*", "", "a1 b4* a2 b5* a3"},
		"warmed devices get their positions":  {"a1 a2* a3* a4 a5* a6", "25", "a1 a2* a4 a5* a6 a3*"},
		"warmed devices without other ones":   {"a1* a2*", "2", "a2* a1*"},
		"a retransmission changes nothing":    {"a1* a2 a1 a3 a3*", "", "a2 a3a3* a1*a1"},
		"an urgent datagram ends the waiting": {"a1 a2 a3* a3!", "", "a1 a3*a3! a2"},
	} {
		r := newRoom(t, 1<<20)
		r.serial = math.MaxUint32 - 2 // the serial numbers wrap around
		for word := range strings.FieldsSeq(c.come) {
			r.Add(WaitingEntry{Handle: uint32(word[1]), Tenant: word[:1], Cold: word[2:] == "*", Urgent: word[2:] == "!", Record: []byte(word)})
		}
		r.Warmed(func(handle uint32) bool { return strings.ContainsRune(c.warmed, rune(handle)) })
		if got := strings.Join(drain(r), " "); got != c.leave {
			t.Errorf("%s: %s, want %s", name, got, c.leave)
		}
	}
}

func TestColdDevicesExpire(t *testing.T) {
	r := newRoom(t, 1<<20)
	r.Add(WaitingEntry{Handle: 1, Cold: true, Record: []byte("a")})
	if r.HasWarm() {
		t.Error("a cold device counts as warm")
	}
	if dropped, _ := r.Expire(MaxWait + 1); dropped != 1 || r.Devices() != 0 {
		t.Errorf("%d datagrams were dropped, and %d devices are left", dropped, r.Devices())
	}
}
