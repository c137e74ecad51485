package historymodel

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	objects "dormouse/codec/model"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/testkit/storetest"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/services"
	"dormouse/node/service/archivefeed"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/erasure"
	"dormouse/node/service/fleet"
	"dormouse/node/service/fleet/fleettest"
	"dormouse/node/service/historyimport"
	"dormouse/node/service/telemetry"
)

var errKilled = errors.New("the node was killed")

// fault says how a request is interrupted.
type fault int

const (
	killBeforeCommit fault = iota
	killAfterCommit        // the commit is stored, but the node does not learn that
	cancelRequest          // the node lives on until the request has ended
	faults
)

func (f fault) String() string {
	return [...]string{"a kill before", "a kill after", "a cancellation at"}[f]
}

// fuse interrupts a request at one of its commits, or at one of the background work that follows.
type fuse struct {
	fault
	commitsLeft atomic.Int64
	cancel      func()
}

// node is one life of the simulated node, from a start to a kill.
type node struct {
	*fleettest.Node
	data     *telemetry.Service
	eraser   *erasure.Service
	importer *historyimport.Service
	feed     *archivefeed.Service

	fuse       atomic.Pointer[fuse]
	ctx        context.Context // ends with the node
	kill       func()
	background sync.WaitGroup
}

// backgroundDelay is how long after its start a node resumes unfinished work. A request can come before that.
const backgroundDelay = 3 * time.Second

// startNode wires the services as package app does.
func (w *world) startNode(store *storetest.Store) {
	n := new(node)
	n.ctx, n.kill = context.WithCancel(w.t.Context())
	n.Node = fleettest.NewWith(w.t, fleettest.Options{Store: store, Commit: n.commit, Kept: w.kept})
	n.Env.Random = func() uint32 { return w.nodeRandom.Add(0x9e3779b9) }
	n.Env.Protocols = func(string) *devicetype.Set { return deviceTypes() }
	n.data = n.Telemetry(access.Management).(*telemetry.Service)
	changes := feed.New(feed.Options{Door: n.Door})
	n.eraser = erasure.New(n.Door, n.Store, n.data, changes)
	n.importer = historyimport.New(historyimport.Options{Door: n.Door, Dir: w.temporary, HasRoom: func(int64) bool { return true }})
	n.feed = archivefeed.New(archivefeed.Options{
		Door: n.Door, State: n.Store, Telemetry: n.data, Identity: func() (string, int64, error) { return "model", 0, nil },
	})
	n.Fleet.OnOwnerChange(services.List[struct{}]{{ChangeOwner: n.data.ChangeOwner}, {ChangeOwner: n.eraser.ChangeOwner}}.ChangeOwner)
	n.Serve(changes, n.eraser, n.feed)
	for _, run := range []func(context.Context){n.eraser.Run, func(ctx context.Context) { n.data.Keep(ctx, nil) }} {
		n.background.Go(func() {
			if timing.Sleep(n.ctx, backgroundDelay) {
				run(n.ctx)
			}
		})
	}
	w.node = n
}

func (n *node) commit(b *wire.Batch, store func()) error {
	if n.ctx.Err() != nil {
		return errKilled
	}
	f := n.fuse.Load()
	if f == nil || b.Len() == 0 || f.commitsLeft.Add(-1) != -1 {
		store()
		return nil
	}
	if f.fault != killBeforeCommit {
		store()
	}
	f.cancel()
	if f.fault == cancelRequest {
		return nil
	}
	n.kill()
	return errKilled
}

func (n *node) stop() {
	n.kill()
	n.background.Wait()
	synctest.Wait()
}

// restart kills the node, lets some time pass, and starts a node that has nothing but the stored records.
func (w *world) restart(pause time.Duration) {
	w.node.stop()
	<-time.After(pause)
	w.startNode(w.node.Store.Clone())
}

// settle gives the node time to finish its background work.
func settle() {
	<-time.After(2 * backgroundDelay)
	synctest.Wait()
}

func (n *node) id(name string) ids.Object { return n.Env.Key.Endpoint(name).Object() }

func (n *node) fleetOf(tenant string) *fleet.Fleet { return n.Fleet.In(access.Stored(tenant)) }

func (n *node) dataOf(tenant string) *telemetry.Service { return n.data.In(access.Stored(tenant)) }

func (n *node) eraserOf(tenant string) *erasure.Service { return n.eraser.In(access.Stored(tenant)) }

// archiveFeed is the node as `dormouse archive` sees it.
type archiveFeed struct {
	*archivefeed.Service
	eraser *erasure.Service
}

func (f archiveFeed) Cutoffs(ctx context.Context, after string) (api.ErasureList, error) {
	return f.eraser.List(ctx, after)
}

// resources are the resources of a temperature sensor that are recorded, by the name of their series.
var resources = map[string]int{"heat.now": 5700, "heat.max": 5602}

var deviceTypes = sync.OnceValue(func() *devicetype.Set {
	const mappings = `{"5700":{"measurement":{"type":"heat","series":"heat.now","unit":"C"}},
		"5602":{"measurement":{"type":"heat","series":"heat.max","unit":"C"}}}`
	all := objects.Core().Objects()
	sensor := all[slices.IndexFunc(all, func(o *objects.Object) bool { return o.ID == 3303 })]
	parsed := must(devicetype.ParseMappings([]byte(mappings), sensor))
	return devicetype.NewSet(nil, &devicetype.Uploads{
		Objects: []*objects.Object{sensor}, Mappings: map[devicetype.Key]devicetype.Mappings{devicetype.KeyOf(sensor): parsed},
	})
})

// post hands a device's request to its endpoint, and returns an error unless it is committed and gets the wanted response.
func (w *world) post(name, path string, format lwm2m.Format, payload string, want coap.Code, queries ...string) error {
	w.messages++
	m := coap.Message{Type: coap.Confirmable, Code: coap.POST, MessageID: w.messages, Token: fmt.Append(nil, w.messages), Payload: []byte(payload)}
	m.AddPath(path)
	m.AddUint(coap.OptContentFormat, uint32(format))
	for _, q := range queries {
		m.AddString(coap.OptUriQuery, q)
	}
	port := uint16(1 + slices.Index(names, name))
	d := &endpoint.Datagram{Path: wire.ReturnPath{Peer: netip.AddrPortFrom(netip.MustParseAddr("192.0.2.1"), port)}, Buffer: must(m.Append(nil))}
	w.check(coap.Parse(d.Buffer, &d.Message))
	id := w.node.id(name).Endpoint()
	var response coap.Message
	var failure error
	w.check(w.node.Do(w.node.Env.Shards.Of(id), func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) {
		must(endpoint.LoadFrom(s, id)).Handle(now, d, fx)
		if len(fx.Sends) > 0 {
			w.check(coap.Parse(fx.Sends[0].Payload, &response))
		}
		fx.Replies = append(fx.Replies, func(err error) { failure = err })
	}, nil))
	if failure == nil && response.Code != want {
		return fmt.Errorf("POST /%s got the response %s", path, response.Code)
	}
	return failure
}
