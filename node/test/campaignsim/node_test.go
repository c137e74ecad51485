package campaignsim

import (
	"context"
	"crypto/sha256"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/credentials"
	"dormouse/node/service/fleet"
	"dormouse/node/service/searchindex"
	"dormouse/node/service/selections"
	"dormouse/node/service/selections/selectionstest"
	"dormouse/node/service/telemetry"
	"dormouse/persistence/seal"
)

const shards ids.Shards = 4

// node is one life of a node. It is its own owner.Cluster and owner.Gate, and does for endpoints what
// actors/shell does. Unlike there, a turn is committed at once.
type node struct {
	w      *world
	number int // it leads the even or the odd shards
	dead   atomic.Bool
	stop   func()

	env        *endpoint.Env
	door       *owner.Door
	fleet      *fleet.Fleet
	roster     *searchindex.Roster
	telemetry  *telemetry.Service
	jobs       *campaigns.Service
	selections *selections.Registry

	// The world's lock guards these.
	shards [shards]*endpoint.Shard
	cells  map[ids.Endpoint]*cell
}

// cell is an endpoint in memory.
type cell struct {
	*endpoint.Endpoint
	used time.Time
	tick *time.Timer
}

// idleFor is when an endpoint leaves the memory.
const idleFor = 10 * time.Second

func (w *world) leaderOf(shard ids.Shard) *node { return w.nodes[shard%2].Load() }

func homeShard() ids.Shard { return shards.OfObject(ids.Key{}.Connector("")) }

// decider is the number of the node that leads the home shard.
func (w *world) decider() int { return int(homeShard() % 2) }

func (w *world) startNodes() {
	first, second := w.newNode(0), w.newNode(1)
	w.nodes[0].Store(first)
	w.nodes[1].Store(second)
	first.run()
	second.run()
	n := w.leaderOf(homeShard())
	at, _ := n.door.Led(homeShard())
	w.ok(n.fleet.EnsureConnector(w.Context(), at))
}

func (w *world) newNode(number int) *node {
	n := &node{w: w, number: number, cells: map[ids.Endpoint]*cell{}}
	ring, err := seal.New(make([]byte, 32))
	w.ok(err)
	n.env = &endpoint.Env{
		Config: endpoint.Config{
			AcceptUnknown: true, AwakeTime: -1, RequestTimeout: 2 * time.Minute, MaxRequestTimeout: 10 * time.Minute, LifetimeGrace: time.Minute,
			MaxPending: 10, MaxQueued: 10, StarvedAfter: 2 * day, FirmwareProbation: 10 * time.Minute, ReadAfterRegister: true,
		},
		State: w.disk, Shards: shards, Model: model.Core(), Random: func() uint32 { return w.drawn.Add(0x9e3779b9) }, Seal: ring, Firmware: n,
		Full: func() bool { return false },
	}
	logger := slog.New(slog.DiscardHandler)
	n.door = owner.NewDoor(owner.Options{Cluster: n, Env: n.env, Logger: logger})
	keys := credentials.New(n.env, w.disk, n.door, logger)
	n.fleet = fleet.New(n.env, w.disk, n.door, keys, logger, fleet.Options{})
	n.roster = n.fleet.Follow(ids.Node.String)
	n.telemetry = telemetry.New(telemetry.Options{
		Door: n.door, Env: n.env, Sources: n.fleet, Files: n.fleet,
		Lives: func(tenant string) api.Events { return n.fleet.In(tenant) },
		Kept:  func(_ string, now time.Time) telemetry.Kept { return telemetry.KeptSince(now.AddDate(-1, 0, 0)) },
	})
	n.selections = selectionstest.On(n.fleet.In(""))
	n.jobs = campaigns.New(campaigns.Options{
		Door: n.door, State: w.disk, Logger: logger, Selections: n.selections,
		Fleet: func(tenant string) campaigns.Fleet { return n.fleet.In(tenant) },
		Campaigns: campaigns.CampaignOptions{
			Fleet:  func(tenant string) campaigns.CampaignFleet { return quotaFleet{n.fleet.In(tenant), &w.quotaFull} },
			Alarms: func(tenant string) api.AlarmRaiser { return n.telemetry.In(tenant) },
		},
	})
	n.env.AskPermit = n.jobs.Campaigns().AskPermit
	n.fleet.OnOwnerChange(n.jobs.Campaigns().ChangeOwner)
	n.door.Open(n, n.fleet, keys, n.telemetry, n.jobs)
	return n
}

func (n *node) run() {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { n.jobs.Run(ctx) })
	n.stop = func() {
		n.w.locked(func() { n.dead.Store(true) })
		cancel()
		running.Wait()
	}
}

// restart kills a node. After an outage, a new one knows only what was committed.
func (w *world) restart(number int, outage time.Duration) {
	var stopping sync.WaitGroup
	defer stopping.Wait()
	stopping.Go(w.nodes[number].Load().stop)
	w.pass(outage)
	n := w.newNode(number)
	w.nodes[number].Store(n)
	n.run()
	w.locked(func() {
		for _, m := range w.meters {
			n.handle(m.id, endpoint.Sweep{})
		}
	})
}

// quotaFleet refuses as node/app does when the quota is used up.
type quotaFleet struct {
	*fleet.Fleet
	full *atomic.Bool
}

func (f quotaFleet) JoinCampaign(ctx context.Context, at owner.Here, device ids.Object, n *platform.NewOperation, t campaign.Terms, check func() error) error {
	if f.full.Load() {
		return api.Refuse(api.ErrLimit, "The quota storedBytes is used up.")
	}
	return f.Fleet.JoinCampaign(ctx, at, device, n, t, check)
}

func (n *node) Leads(shard ids.Shard) bool { return int(shard%2) == n.number && !n.dead.Load() }

func (n *node) Owner(shard ids.Shard) (leader ids.Node, self, known bool) {
	return ids.Node(1 + shard%2), n.Leads(shard), !n.dead.Load() && !n.w.leaderOf(shard).dead.Load()
}

func (n *node) Read(shard ids.Shard, done func(error)) {
	if !n.Leads(shard) {
		done(endpoint.ErrElsewhere)
		return
	}
	done(nil)
}

// Call loses the answer of a node that dies meanwhile.
func (n *node) Call(ctx context.Context, to ids.Node, kind byte, request []byte) ([]byte, error) {
	n.w.calls.Add(1)
	other := n.w.nodes[to-1].Load()
	answer, err := other.door.Serve(context.WithoutCancel(ctx), ids.Node(1+n.number), kind, request)
	if other.dead.Load() {
		return nil, errors.New("the connection broke")
	}
	return answer, err
}

func (n *node) Post(id ids.Endpoint, ev endpoint.Event) (err error) {
	n.w.locked(func() {
		if err = endpoint.ErrElsewhere; n.Leads(shards.Of(id)) {
			n.handle(id, ev)
			err = nil
		}
	})
	return err
}

func (n *node) Do(shard ids.Shard, turn func(time.Time, *endpoint.Shard, *endpoint.Effects), _ func(error)) (err error) {
	n.w.locked(func() {
		if err = endpoint.ErrElsewhere; n.Leads(shard) {
			var fx endpoint.Effects
			turn(time.Now(), n.shard(shard), &fx)
			n.commit(shard, &fx)
			err = nil
		}
	})
	return err
}

func (n *node) shard(id ids.Shard) *endpoint.Shard {
	if n.shards[id] == nil {
		var err error
		if n.shards[id], err = endpoint.NewShard(n.env, id); err != nil {
			panic(err)
		}
	}
	return n.shards[id]
}

// handle gives an endpoint its turn under the world's lock, and reports that all went well.
func (n *node) handle(id ids.Endpoint, ev endpoint.Event) (done bool) {
	w, shard, c := n.w, shards.Of(id), n.cells[id]
	if !n.Leads(shard) {
		return false
	}
	if c != nil && c.tick != nil {
		c.tick.Stop()
	}
	if c == nil || !c.Busy() && (time.Since(c.used) > idleFor || w.random.Float64() < 10*w.faults) {
		e, err := endpoint.LoadFrom(n.shard(shard), id)
		if err != nil {
			panic(err)
		}
		c = &cell{Endpoint: e}
	}
	var fx endpoint.Effects
	c.used, n.cells[id] = time.Now(), c
	if c.Handle(c.used, ev, &fx); fx.Failed != nil {
		w.Errorf("an endpoint fails: %v", fx.Failed)
	}
	if !n.commit(shard, &fx) {
		delete(n.cells, id)
		return false
	}
	for _, s := range fx.Sends {
		w.toDevice(s)
	}
	if !fx.Wake.IsZero() {
		c.tick = w.after(time.Until(fx.Wake), func() { n.handle(id, endpoint.Tick{}) })
	}
	return true
}

// commit reports that neither the write nor the answer was lost.
func (n *node) commit(shard ids.Shard, fx *endpoint.Effects) (done bool) {
	w, draw := n.w, n.w.random.Float64()
	var err error
	if draw < w.faults {
		err = endpoint.ErrElsewhere
		n.shard(shard).ForgetLost(err)
	}
	if losesWrite := draw < w.faults/2; !losesWrite {
		w.disk.Apply(shard, &fx.Batch)
		for i := range w.nodes { // each node reads the shared disk, as if it had a replica of every shard
			w.nodes[i].Load().roster.Wrote([]wire.ShardBatch{{Shard: shard, Batch: &fx.Batch}})
		}
		w.followWrites(shard, &fx.Batch)
	}
	if err == nil {
		fx.Committed()
	}
	for _, reply := range fx.Replies {
		w.replies = append(w.replies, func() { reply(err) })
	}
	return err == nil
}

// followWrites arms the durable timers of a batch, and checks the books that it has changed.
func (w *world) followWrites(shard ids.Shard, b *wire.Batch) {
	_ = b.Each(func(write wire.Write) error {
		switch {
		case write.Kind != wire.Put:
		case write.Class == wire.ClassTimer:
			at, id, _ := wire.ParseTimerKey(write.Key)
			key := append([]byte(nil), write.Key...)
			w.after(time.Until(at), func() { w.fire(key, at, id) })
		case write.Class == wire.ClassBulk && wire.BulkKind(write.Key[0]) == wire.BulkTally:
			w.writes++
			w.checkBooks(shard, write.Key, write.Value)
		case write.Class == wire.ClassBulk && wire.BulkKind(write.Key[0]) == wire.BulkJob:
			w.writes++
		}
		return nil
	})
}

func (w *world) fire(key []byte, at time.Time, id ids.Endpoint) {
	shard := shards.Of(id)
	if _, armed, _ := w.disk.Get(shard, wire.ClassTimer, key, nil); !armed {
		return
	}
	w.disk.Delete(shard, wire.ClassTimer, key)
	if !w.leaderOf(shard).handle(id, endpoint.Deadline{At: at.UnixMilli()}) {
		w.disk.Put(shard, wire.ClassTimer, key, nil)
		w.after(time.Second, func() { w.fire(key, at, id) })
	}
}

// repository is the host of all packages. The node is its endpoint.FirmwareHost, so nobody connects to it.
const repository = "https://files.example/"

// imageAt has three blocks, and makes a device report the version that ends its URL.
func imageAt(url string) []byte {
	image := make([]byte, 2500)
	copy(image, "version="+url[len(repository):]+"\n")
	return image
}

func (n *node) ResolveImage(r firmware.ImageRequest) {
	ev := &endpoint.ImageResolved{Operation: r.Operation, Resolved: firmware.Resolved{Fetch: r.Fetch}}
	if image := imageAt(r.URL); r.Fetch {
		ev.Image = firmware.Image{Size: int64(len(image)), SHA256: sha256.Sum256(image), Ref: r.URL}
	}
	n.w.after(time.Millisecond, func() { n.handle(r.Endpoint, ev) })
}

func (n *node) ReadImage(c *endpoint.ImageChunk) {
	copy(c.Bytes, imageAt(c.Image.Ref)[c.Offset:])
	n.w.after(time.Millisecond, func() { n.handle(c.Endpoint, c) })
}

func (n *node) ReleaseImage(firmware.Holder, firmware.Image) {}

func (n *node) DownloadURL(string, wire.ReturnPath, string, firmware.Token) string { return "" }
