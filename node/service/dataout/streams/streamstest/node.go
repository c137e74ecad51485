// Package streamstest provides an in-memory test node with the three services that stream changes:
// server-sent events, realtime notifications and Notifications 2.0.
package streamstest

import (
	"context"
	"log/slog"
	"sync"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/core/nodetest"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/streams"
	"dormouse/node/service/login"
	"dormouse/persistence/seal"
)

// Node is an in-memory test node that leads all of its four shards. Its services run until Stop is
// called or the test ends.
type Node struct {
	*nodetest.Node
	Door          *owner.Door
	Log           *feed.Log
	Hub           *streams.Hub
	Realtime      *streams.Realtime
	Notifications *streams.Notifications
	// Stop stops the services and waits until all streams have ended. Starting a new Node on the same
	// store afterwards simulates a restart.
	Stop func()
}

// Start starts a Node that keeps its data in store and reads its users from group. If committed is not
// nil, it is called for each non-empty batch that the node commits.
func Start(t *testing.T, store *storetest.Store, group *system.Group, committed func(*wire.Batch)) *Node {
	logger := slog.New(slog.DiscardHandler)
	ring, err := seal.New(make([]byte, seal.KeySize))
	if err != nil {
		t.Fatal(err)
	}
	n := &Node{Node: nodetest.New(store, func(shard ids.Shard, b *wire.Batch) error {
		store.Apply(shard, b)
		if committed != nil && b.Len() > 0 {
			committed(b)
		}
		return nil
	})}
	n.Door = owner.NewDoor(owner.Options{Env: n.Env, Logger: logger})
	n.Log = feed.New(feed.Options{Door: n.Door, Renderer: feed.Renderer{Cluster: "test"}})
	n.Hub = streams.New(streams.Options{Log: n.Log, Users: login.New(login.Options{Group: group}), Logger: logger})
	n.Realtime = streams.NewRealtime(streams.RealtimeOptions{Door: n.Door, State: store, Hub: n.Hub})
	n.Notifications = streams.NewNotifications(streams.NotificationOptions{Group: group, Log: n.Log, State: store, Hub: n.Hub, Seal: ring})
	n.Door.Open(n.Node, n.Log, n.Realtime, n.Notifications)

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	for _, run := range []func(context.Context){n.Log.Run, n.Hub.Run, n.Realtime.Run} {
		running.Go(func() { run(ctx) })
	}
	n.Stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(n.Stop)
	return n
}
