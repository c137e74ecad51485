package members

import (
	"net"
	"testing"

	"github.com/hashicorp/memberlist"
)

func TestGossipAboutAnEarlierStartWaitsUntilTheNodeIsListed(t *testing.T) {
	start := func(incarnation uint64) *memberlist.Node {
		o := options("a").withDefaults()
		o.Incarnation = incarnation
		meta, err := AppendMeta(nil, o.meta())
		if err != nil {
			t.Fatal(err)
		}
		return &memberlist.Node{Name: o.Name, Addr: net.IPv6loopback, Port: 1, Meta: meta}
	}
	tr := newTracker("a")
	tr.life = 2
	if tr.NotifyAlive(start(1)) == nil {
		t.Error("the earlier start is accepted before the node is listed")
	}
	if err := tr.NotifyAlive(start(2)); err != nil {
		t.Errorf("the node's own announcement is rejected: %v", err)
	}
	tr.NotifyJoin(start(2))
	if err := tr.NotifyAlive(start(1)); err != nil {
		t.Errorf("the node cannot refute the earlier start: %v", err)
	}
}
