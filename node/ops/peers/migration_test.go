package peers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"

	"dormouse/cluster/stream"
	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/internal/util/ports/portstest"
)

var stranger = stream.DialOptions{Self: wire.Node{ID: 8, Incarnation: 1}, Cluster: "mice"}

// welcoming runs a node that only responds to the call kindWelcome, and returns its gossip address.
func welcoming(t *testing.T, cluster string, response []byte) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	mesh, err := stream.New(stream.Options{
		Self: wire.Node{ID: 9, Incarnation: 1}, Cluster: cluster, Listener: listener,
		Frame: func(wire.Node, []byte) { t.Error("the node has received a frame") },
		Serve: func(_ context.Context, _ wire.Node, kind byte, _ []byte) ([]byte, error) {
			if kind != kindWelcome {
				t.Errorf("the node has received a call of kind %d", kind)
			}
			return response, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = mesh.Close() })
	return fmt.Sprintf("127.0.0.1:%d", listener.Addr().(*net.TCPAddr).Port-streamPort)
}

func welcomeAt(level format.Level) []byte {
	response := Welcome{Shards: 6, Level: level}.append(nil)
	if level == format.OldestOpened {
		response[0] = welcomeVersion1
		return response[:len(response)-1]
	}
	return response
}

func TestCheckNoOlderNode(t *testing.T) {
	down := portstest.Reserve(t).Address(0).String()
	for name, c := range map[string]struct{ address, says string }{
		"down":                 {down, ""},
		"finalized":            {welcoming(t, "mice", welcomeAt(8)), ""},
		"at the newest level":  {welcoming(t, "mice", welcomeAt(9)), ""},
		"not finalized":        {welcoming(t, "mice", welcomeAt(7)), "at format level 7"},
		"of the first release": {welcoming(t, "mice", welcomeAt(1)), "at format level 1"},
		"rejecting the call":   {welcoming(t, "rats", welcomeAt(8)), "does not tell its format level"},
	} {
		err := CheckNoOlderNode(within(t), []string{down, c.address}, stranger)
		if (err == nil) != (c.says == "") || err != nil && !(strings.Contains(err.Error(), c.says) && strings.Contains(err.Error(), c.address)) {
			t.Errorf("with a node that is %s: got %v, want %q", name, err, c.says)
		}
	}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	err := CheckNoOlderNode(cancelled, []string{down}, stranger)
	if !errors.Is(err, context.Canceled) {
		t.Errorf("a cancelled check returns %v", err)
	}
}

func TestANodeDoesNotJoinAClusterThatNeedsAMigration(t *testing.T) {
	for _, level := range []format.Level{1, 6} {
		_, err := Ask(within(t), []string{welcoming(t, "mice", welcomeAt(level))}, stranger, func(reason error) { t.Error(reason) })
		if !errors.Is(err, ErrFormat) || !strings.Contains(err.Error(), MigrationAdvice) {
			t.Errorf("level %d: %v", level, err)
		}
	}
}

// A node that has founded a cluster gossips level 1 until another node joins it.
func TestALowGossipedLevelEndsNoNode(t *testing.T) {
	o, heard := on(t, options(1, nil), at(format.LowestInForce), format.Program())
	p := start(t, o)
	newPuppet(t, release, format.OldestOpened, p)
	until(t, "the founder", func() bool { return len(p.Others()) == 1 })
	p.mu.Lock()
	founder := p.nodes[9].Member
	p.mu.Unlock()
	p.compare(founder) // gossip may not have got this far yet
	if heard.heard("unfit") {
		t.Error("the node has ended")
	}
}
