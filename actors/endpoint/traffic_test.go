package endpoint

import (
	"strings"
	"testing"
	"time"

	"dormouse/internal/domain/traffic"
)

func TestDuplicateIsCountedWithoutAWrite(t *testing.T) {
	for transport, want := range map[string]uint64{"UDP": 1, "TCP": 0} {
		c := newClientOver(t, transport, "{}", "lwm2m=1.1")
		c.play("update")
		c.mid--
		if out := c.outputOf(func() { c.play("update") }); strings.Contains(out, "+h") {
			t.Errorf("the duplicate has caused a write:\n%s", out)
		}
		c.play("update")
		got := c.e.at.Traffic.This
		if got[traffic.Retransmissions] != want || got[traffic.Registers] != 1 ||
			got[traffic.DatagramsFromDevice] != 3+want || got[traffic.DatagramsToDevice] != 3+want {
			t.Errorf("the counts over %s are %v", transport, got)
		}
	}
}

func TestRoundTripIsStored(t *testing.T) {
	c := newDTLSClient(t, "{}", "lwm2m=1.1")
	var copies int
	for range 3 {
		copies = strings.Count(c.outputOf(func() {
			c.command("submit", "execute /1/0/8")
			c.advance(5 * time.Second)
		}), "path=1/0/8")
		c.serve()
		c.play("restart; update")
	}
	if copies != 1 || c.e.at.fifth()&(contactTraffic|contactRoundTrip) == 0 {
		t.Errorf("the third request was sent %d times, and the flags are %b", copies, c.e.at.fifth())
	}
}
