package app

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/wire"
	"dormouse/node/ops/peers"
)

func TestANewClusterWaitsForAnObjection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &App{peers: new(peers.Peers), founder: true, self: wire.Node{Incarnation: 1}, failed: make(chan error, 1), starts: context.Background()}
		objection := errors.New("a second cluster")
		time.AfterFunc(2*time.Second, func() { a.fail(objection) })
		err := a.awaitObjection()
		if !errors.Is(err, objection) {
			t.Errorf("the first start ended with %v", err)
		}
		a.self.Incarnation++
		err = a.awaitObjection()
		if err != nil {
			t.Errorf("a later start ended with %v", err)
		}
	})
}
