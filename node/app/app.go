package app

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/session"
	"dormouse/actors/shell"
	"dormouse/cluster/shards"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/node/admin"
	"dormouse/node/api/access"
	"dormouse/node/config"
	"dormouse/node/core/claims"
	"dormouse/node/core/owner"
	"dormouse/node/core/services"
	"dormouse/node/ops/backup"
	"dormouse/node/ops/certs"
	"dormouse/node/ops/clock"
	"dormouse/node/ops/doctor"
	"dormouse/node/ops/metrics"
	"dormouse/node/ops/peers"
	"dormouse/node/ops/repair"
	"dormouse/node/ops/sealkeys"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/connector"
	"dormouse/node/service/consumption"
	"dormouse/node/service/coverage"
	"dormouse/node/service/credentials"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/decoders"
	"dormouse/node/service/devicepast"
	"dormouse/node/service/devicetypes"
	"dormouse/node/service/fleet"
	"dormouse/node/service/login"
	"dormouse/node/service/pki"
	"dormouse/node/service/profiles"
	"dormouse/node/service/quota"
	"dormouse/node/service/remote"
	"dormouse/node/service/retention"
	"dormouse/node/service/schedules"
	"dormouse/node/service/searchindex"
	"dormouse/node/service/selections"
	"dormouse/node/service/settings"
	"dormouse/node/service/telemetry"
	"dormouse/node/service/wakeup"
	"dormouse/node/transport/coaptcp"
	"dormouse/node/transport/dtls"
	"dormouse/node/transport/ingress"
	"dormouse/node/transport/refusals"
	"dormouse/node/transport/route"
	"dormouse/persistence/seal"
	"dormouse/persistence/store"
	"dormouse/persistence/timers"
)

// Options are what a node takes besides its configuration.
type Options struct {
	Logger  *slog.Logger // nil discards
	Version string
	Level   *slog.LevelVar // of Logger, to be set by Reload; nil: it stays

	// Settings reads the configuration anew, for Reload; nil: it stays as it is.
	Settings func() (config.Config, error)

	// Context, where it ends, ends New and Start while they wait: for the cluster that the
	// node joins, say. It has no effect on a node that runs. nil: they wait.
	Context context.Context

	Idle time.Duration // a cell without events leaves the memory after it; 0 is 10 s

	// OwnsProcess lets the node change what concerns the whole process: huge pages, the garbage collector and timer slack.
	OwnsProcess bool

	// APIListener, if it is set, takes the place of a socket on the HTTP address of the configuration.
	APIListener net.Listener
	// HoldsDevices makes Start leave the datagrams of devices unread in their sockets, until ServeDevices is called.
	HoldsDevices bool

	// Store, where set, may change what the store is opened with.
	Store func(*store.Options)

	// Records says what each life cycle does with each kind of record. The zero value is the table of the product.
	Records records.Table
	// Stalled names services whose background work does not run, so that a test can see the records that it would clear away.
	Stalled []string

	// PasswordCost is that of the hash of a new password, for tests; zero is the default.
	PasswordCost access.Cost

	// RaftTick is the unit of Raft's time-outs, for tests whose leaders must outlast a stall of the machine; 0 is 100 ms.
	RaftTick time.Duration
	// Suspicion does the same for the gossip: see members.Options.
	Suspicion time.Duration
	// Linger is shards.Options.Linger for a node that is alone. A test on a simulated clock makes it negative, because
	// that clock stands still while a goroutine waits for a mutex, and some mutexes are held during a commit.
	Linger time.Duration

	// Announce shows somebody the random password of the first administrator, this once;
	// nil: nobody, and the settings must have one. It may be called from any goroutine.
	Announce func(user, password string)

	// Audit, where set, is told of every record that is sealed (session.Audit),
	// and Sending of every datagram of DTLS before it is sent. They are for tests,
	// and called concurrently.
	Audit   session.Audit
	Sending func(datagram []byte)

	// wrapJobDevices, where set, lets a test delay and count what the jobs of connector devices do.
	wrapJobDevices func(connector.Devices) connector.Devices
	// wrapForwarded, where set, lets a test drop datagrams that other nodes send to this one.
	wrapForwarded func(func(wire.Node, []wire.Forward)) func(wire.Node, []wire.Forward)
	// keepsLeaders is peers.Options.KeepsLeaders.
	keepsLeaders func() bool
	// foundingLevel, where set, lets a test give new data an earlier format level.
	foundingLevel format.Level
}

// App is one node. New opens the data and binds the CoAP sockets; Start serves;
// Stop gives all back and may be called again.
type App struct {
	config      config.Config // as it was at the start
	memory      config.Memory
	logger      *slog.Logger
	metrics     *metrics.Registry
	listen      metrics.Listener
	counts      counts
	refused     *refusals.Book
	rejections  *refusals.Recorder // writes to refused
	lateTraffic fleet.LateTraffic

	rejectionCounts *devicepast.Rejections // for the timelines of devices
	vitals          metrics.VitalsRecorder

	// shellTerms holds the Raft term in which the shell opened each shard. A loop that stalls across an election
	// proposes with that term, so Raft rejects what it has decided from an outdated state.
	shellTerms [ids.MaxShards]atomic.Uint64

	store         *store.Store
	formats       *peers.Formats
	clock         *clock.Guard
	self          wire.Node
	founder       bool // its data began a cluster: it makes groups that are not there
	engine        *shards.Engine
	leading       chan error   // an answer for each shard that is led
	peers         *peers.Peers // nil: the node is alone
	door          *owner.Door
	router        *remote.Router // nil: the node is alone
	room          *route.Room    // likewise
	identity      *certs.Identity
	welcome       *peers.Welcome // what the cluster told new data, nil for old
	ring          *seal.Ring
	sealKeys      *sealkeys.Keeper
	env           *endpoint.Env
	shell         *shell.Shell
	services      serviceList
	records       records.Table
	tenantRecords *services.TenantRecords
	fleet         *fleet.Fleet
	transfers     *peers.Transfers
	roster        *searchindex.Roster     // set before the engine starts
	noteNewest    func([]wire.ShardBatch) // likewise
	telemetry     *telemetry.Service
	retention     *retention.Service
	credentials   *credentials.Store
	access        *login.Service
	connector     *connector.Service
	jobs          *campaigns.Service
	schedules     *schedules.Service
	protocols     *devicetypes.Service
	decoders      *decoders.Service
	changes       *feed.Log
	tenants       tenants
	meter         *quota.Meter // set before the engine opens
	storage       *quota.Service
	backups       *backup.Service
	restore       *backup.Assembly
	lastBackup    *backup.Tracker
	coverage      *coverage.Service
	archives      admin.TenantArchives
	selections    *selections.Registry
	registered    *searchindex.RegisteredCounter
	preferences   *settings.Preferences
	claims        *claims.Service
	revisions     *profiles.Revisions
	downloads     downloads
	web           *certs.Web                     // nil: HTTP is without TLS
	front         *dtls.Front                    // nil: no DTLS listener
	hellos        route.Hellos                   // likewise
	handshakeRate *dtls.Governor                 // likewise
	sockets       *ingress.Sockets               // nil: no CoAP listener
	tcp           atomic.Pointer[coaptcp.Server] // other nodes may send to it before it is set
	registers     *route.RegisterQueue
	announcements route.Announcements
	addressGuard  route.AddressGuard
	sharedSockets route.AddressSharing
	deviceScans   doctor.ScanCache
	weakKeys      pki.WeakKeys
	tenantReader  *route.TenantReader
	egress        route.Egress
	dispatcher    route.Dispatcher
	admin         *admin.Server // nil: no HTTP listener

	subscriptions *subscriptions.Service
	waking        *wakeup.Service

	consumptionExports consumption.Exports

	scrub   *repair.Scrubber
	healing *repair.SelfRepair
	member  repair.RebuildMember // as it was recorded at the start

	serverCertificates *pki.ServerCertificates
	certificateWatch   *pki.Watch
	trust              *pki.Service

	apiListener  net.Listener // see Options
	holdsDevices bool         // likewise
	stalled      []string     // likewise

	announce func(user, password string)
	governs  chan struct{} // this node leads the system group since just now
	hasAdmin chan struct{} // closed when somebody can log in

	serves  atomic.Bool     // Start has read the certificates
	starts  context.Context // of Options, for New and Start
	version string
	level   *slog.LevelVar
	again   reloading

	wrapJobDevices func(connector.Devices) connector.Devices // see Options

	processes *doctor.Processes

	failed   chan error // gets the first fault that ends the node
	sweeping sync.WaitGroup
	cancel   context.CancelFunc // ends the sweeper
	starting sync.Once
	started  error
	stopping sync.Once
	stopped  error
}

// New opens the data and binds the CoAP sockets. Where it fails, what was
// acquired before is given back.
func New(c config.Config, o Options) (a *App, err error) {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Context == nil {
		o.Context = context.Background()
	}
	a = &App{
		config: c, logger: o.Logger, version: o.Version, level: o.Level, wrapJobDevices: o.wrapJobDevices, metrics: metrics.New(),
		records:  o.Records,
		again:    reloading{read: o.Settings, inForce: c},
		announce: o.Announce, governs: make(chan struct{}, 1), hasAdmin: make(chan struct{}),
		starts: o.Context, refused: refusals.New(o.Logger), apiListener: o.APIListener, holdsDevices: o.HoldsDevices, stalled: o.Stalled,
		failed: make(chan error, 1), leading: make(chan error, ids.MaxShards), cancel: func() {},
	}
	a.logger = a.vitals.Watch(o.Logger)
	a.sealKeys = a.newSealKeys()
	if a.announce == nil {
		a.announce = func(string, string) {}
	}
	a.listen = metrics.Tee(a.metrics.Listener(), metrics.Logger(o.Logger)).Complete()
	defer func() {
		if err != nil {
			err = errors.Join(err, a.close())
			a = nil
		}
	}()
	for _, open := range []func(Options) error{
		a.resumeRebuild, a.openStore, a.openFormats, a.openRestoredPart, a.openSelf, a.openSeal, a.openClock, a.noteNewIdentity, a.openPeers, a.awaitOtherParts,
		a.openEngine, a.openShell, a.openScrub, a.openBackups, a.openAccess, a.openFleet, a.openFront, a.openSockets, a.openTCP, a.openDownloads,
	} {
		if err := open(o); err != nil {
			return a, err
		}
		if err := a.interrupted(); err != nil {
			return a, err
		}
	}
	a.measure()
	return a, nil
}

// openShell joins the endpoints to the committer, the store and the sockets.
func (a *App) openShell(o Options) (err error) {
	if a.env, err = a.environment(); err != nil {
		return err
	}
	a.env.Audit = o.Audit
	a.rejectionCounts = devicepast.NewRejections(a.env.Shards)
	a.rejections = a.newRejections()
	a.connectDatagrams(o)
	options := shell.Options{
		Env:      a.env,
		Load:     a.loader(),
		Propose:  a.propose,
		Send:     a.egress.Send,
		Stray:    a.stray,
		Timers:   func(id ids.Shard) shell.Timers { return queue{timers.New(a.store, id)} },
		Notify:   a.notify,
		Tenant:   a.tenantOfHandle,
		Events:   a.shellEvents(),
		MaxAwake: a.config.MaxAwake,
		Loops:    cmp.Or(a.config.Loops, max(1, runtime.GOMAXPROCS(0)-1)), // see docs/decisions/run-loops.md
		Idle:     o.Idle,

		ContactBytes: int(a.memory.Contacts),
		RoomBytes:    int(a.memory.WaitingRoom),
		Known:        a.knowsHandle,
		Chains:       true,

		ProposeRoutine:     a.proposeRoutine,
		ReadsAreSlow:       a.store.ReadsAreSlow,
		ExclusiveAddresses: a.config.ExclusiveAddresses,
	}
	if a.config.ExclusiveAddresses || !a.config.TenantsShareAddresses {
		a.addressGuard.Node, options.AddressGuard = guardedNode{a}, &a.addressGuard
		a.addressGuard.IsExclusive = a.config.ExclusiveAddresses
		a.addressGuard.Started = time.Now()
	}
	door := owner.Options{Env: a.env, Logger: a.logger}
	if a.peers != nil {
		door.Cluster = others{a}
	}
	a.door = owner.NewDoor(door)
	a.door.Pacer.Pressure = a.pressure
	a.door.Pacer.Delay = a.deviceDelay
	a.door.Pacer.IsTransferring = func() bool { return len(a.engine.Transfers()) > 0 }
	a.processes = a.newProcesses()
	a.door.Handle(owner.KindProcess, a.processes.Serve)
	a.door.Handle(owner.KindRefusals, a.refused.Serve)
	if a.peers != nil {
		a.router = remote.New(a.door)
		a.room = a.newRoom()
		options.Elsewhere, options.Disowned, options.RemoteSign = a.room.PassDatagram, a.egress.Disowned, a.router.RemoteSign
		options.RemoteClaim, options.RemoteDisplace = a.router.RemoteClaim, a.router.RemoteDisplace
		options.ConfirmLead, options.AwaitHandOver = others{a}.Read, true
		options.System, options.Gate = a.peers.System(), a.peers.Gate()
	}
	a.shell, err = shell.New(options)
	a.egress.Shell = a.shell
	tenants := &route.TenantCache{State: a.store, Shards: a.env.Shards}
	a.registers, a.tenantReader = a.newRegisterQueue(tenants), route.NewTenantReader(tenants)
	return err
}

// openFleet joins the API to the endpoints.
func (a *App) openFleet(Options) error {
	a.connector = a.newConnector()
	a.serverCertificates = a.newServerCertificates()
	state := a.allShards()
	a.credentials = credentials.New(a.env, state, a.door, a.logger)
	a.fleet = fleet.New(a.env, state, a.door, a.credentials, a.logger, fleet.Options{
		Tenants:   fleet.Tenants{Exists: a.hasTenant, Single: a.onlyManagement, Queue: a.tenants.operations.Quota},
		Limits:    &fleet.BinaryLimits{File: int64(a.config.MaxBinary), Stored: a.storedQuota},
		Connector: a.connector, Selections: a.selections, HasServerCertificate: a.serverCertificates.HasLwM2MCertificate,
	})
	a.openTrust()
	if err := a.newDownloads(state); err != nil {
		return err
	}
	a.roster = a.fleet.Follow(a.nameOf)
	a.registered = searchindex.NewRegisteredCounter(a.roster.Options)
	if a.router != nil {
		a.router.Join(a.shell, a.fleet)
	}
	a.telemetry = a.newTelemetry()
	a.noteNewest = a.telemetry.Follow()
	a.storage = a.newStorage()
	a.changes = a.newChangeLog()
	if err := a.openSubscriptions(); err != nil {
		return err
	}
	a.revisions = &profiles.Revisions{Group: a.access.System(), Env: a.env}
	a.tenantRecords = services.NewTenantRecords(a.door)
	all := a.listServices()
	if err := errors.Join(a.checkRecords(all), all.Stall(a.stalled)); err != nil {
		return err
	}
	a.services = all.DrivenBy(a.records)
	a.fleet.OnOwnerChange(a.services.ChangeOwner)
	a.door.Open(a.shell, a.services.Methods()...)
	return nil
}

// allShards reads each shard, wherever it is.
func (a *App) allShards() wire.Reader {
	if a.router != nil {
		return a.router.State()
	}
	return a.store
}

// ErrStopped is returned by Start after Stop.
var ErrStopped = errors.New("the node was stopped")

// Start leads the shards and serves HTTP and CoAP. Called again it returns what
// it returned. It must not be called while Stop runs.
func (a *App) Start() error {
	a.starting.Do(func() { a.started = a.serve() })
	return a.started
}

// ErrInterrupted is returned by New and Start where Options.Context ended.
var ErrInterrupted = errors.New("the start was interrupted")

func (a *App) interrupted() error {
	if a.starts.Err() != nil {
		return ErrInterrupted
	}
	return nil
}

func (a *App) serve() error {
	a.shell.Start()
	if err := a.lead(); err != nil {
		return err
	}
	if a.peers == nil { // others may know of the tenant what this node does not yet
		if err := a.checkUnknown(a.config); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	a.cancel = cancel
	a.lookAtTenants()
	for _, s := range a.services {
		if s.Run != nil {
			a.sweeping.Go(func() { s.Run(ctx) })
		}
	}
	if !a.holdsDevices {
		err := a.ServeDevices()
		if err != nil {
			return err
		}
	}
	return a.serveHTTP(ctx)
}

// ServeDevices begins to read the messages of devices. Start calls it, unless Options.HoldsDevices is set.
func (a *App) ServeDevices() error {
	if a.sockets != nil {
		if err := a.sockets.Serve(a.dispatcher.Receiver()); err != nil {
			return err
		}
	}
	a.tcp.Load().Serve()
	a.tellListeners()
	return nil
}

// ClusterAddress is what other nodes join, not valid where the node is alone.
func (a *App) ClusterAddress() netip.AddrPort {
	if a.peers == nil {
		return netip.AddrPort{}
	}
	return a.peers.Addr()
}

// HTTP is the address of the API, nil for none.
func (a *App) HTTP() net.Addr {
	if a.admin == nil {
		return nil
	}
	return a.admin.Address()
}
