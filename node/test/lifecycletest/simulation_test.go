package lifecycletest

import (
	"context"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/records"
	"dormouse/internal/util/netpipe"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/config"
	"dormouse/persistence/store"
)

const (
	shards  = 2
	sealKey = "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
)

// settings are those of a small node without listeners for devices. It refuses to call the fixtures' services.
func settings(data string) config.Config {
	c := config.Default()
	c.Data, c.HTTP, c.Shards, c.Cache = data, "127.0.0.1:0", shards, 8<<20
	c.CoAP, c.CoAPS, c.BootstrapCoAP, c.BootstrapCoAPS, c.Downloads.HTTP, c.Downloads.HTTPS = nil, nil, nil, nil, "", ""
	c.AdminPassword, c.SealKey = apptest.AdminPassword, sealKey
	c.ReadAfterRegister = false
	c.LowSpace, c.FullSpace = 2, 1 // the free space of the machine does not matter
	return c
}

func smallStore(o *store.Options) { o.MemTableBytes, o.BallastBytes = 4<<20, -1 }

func openStore(t *testing.T, data string) *store.Store {
	o := store.Options{Dir: data, CacheBytes: 8 << 20, LowSpace: -1, FullSpace: -1}
	smallStore(&o)
	return must[*store.Store](t)(store.Open(o))
}

// state is the data directory of a stopped node, and the time at which it has stopped.
type state struct {
	data string
	time time.Time
	// stalled names the services whose background work does not run when a node starts on this state.
	stalled []string
}

// These constants name the services that the test stalls.
const (
	alarmRulesService = "alarm rules"
	campaignsService  = "bulk operations"
	historyService    = "measurements, events and alarms"
	importsService    = "imports"
	lossesService     = "reports of dropped work"
	remindersService  = "alarms about inherited mappings"
	schedulesService  = "schedules"
	wakingService     = "waking devices"
)

func (s state) stalling(services ...string) state {
	s.stalled = slices.Concat(s.stalled, services)
	return s
}

func (s state) resuming(service string) state {
	s.stalled = slices.DeleteFunc(slices.Clone(s.stalled), func(name string) bool { return name == service })
	return s
}

// copy returns the same state in a new directory.
func (s state) copy(t *testing.T) state {
	s.data = copyFolder(t, s.data)
	return s
}

func copyFolder(t *testing.T, from string) (to string) {
	to = t.TempDir()
	check(t, os.Chmod(to, 0o700))
	check(t, os.CopyFS(to, os.DirFS(from)))
	return to
}

// simulation is a node that runs on a simulated clock. Its client is the administrator of all tenants.
type simulation struct {
	client
	*world
	node *app.App
}

// settleTime is how long a simulated node runs after the last request, to finish its background work.
const settleTime = 15 * time.Second

// simulate runs a node on a state for the duration of work, and returns the resulting state, which has the same directory.
func (w *world) simulate(t *testing.T, table records.Table, from state, work func(*simulation)) (to state) {
	synctest.Test(t, func(t *testing.T) {
		synctest.Sleep(time.Until(from.time))
		listener := netpipe.NewListener()
		node := must[*app.App](t)(app.New(settings(from.data), app.Options{
			APIListener: listener, PasswordCost: apptest.PasswordCost, Store: smallStore, RaftTick: time.Second, Linger: -1,
			Records: table, Stalled: from.stalled,
		}))
		defer func() { check(t, node.Stop()) }()
		check(t, node.Start())

		transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return listener.Dial(ctx) }}
		defer transport.CloseIdleConnections()
		defer func(original http.RoundTripper) { http.DefaultTransport = original }(http.DefaultTransport)
		http.DefaultTransport = transport // for the command line
		api := apptest.NewAPI("localhost")
		api.Client = &http.Client{Transport: transport}

		work(&simulation{client{t: t, api: api}, w, node})
		synctest.Sleep(settleTime)
		to = state{from.data, time.Now(), from.stalled}
	})
	return to
}

// as returns the client of a party's administrator.
func (s *simulation) as(p *party) client { return client{s.t, p.login(s.api), s.refusals} }

// within returns the client of the administrator of all tenants, who acts in the given one.
func (s *simulation) within(tenant string) client {
	return client{s.t, s.api.As(tenant+"/"+s.api.User, s.api.Password), s.refusals}
}

// run runs a command of the program dormouse.
func (s *simulation) run(words ...string) {
	s.t.Helper()
	environment := map[string]string{cli.APIVariable: s.api.Base, cli.PasswordVariable: apptest.AdminPassword, "DORMOUSE_SEAL_KEY": sealKey}
	var output strings.Builder
	system := cli.System{In: strings.NewReader(""), Out: &output, Err: &output, Getenv: func(name string) string { return environment[name] }}
	if cli.Run(words[0], words[1:], system) != cli.Done {
		s.fail("dormouse %s has failed:\n%s", strings.Join(words, " "), &output)
	}
}

// allShards lists the shards of the devices and the system shard.
var allShards = []ids.Shard{0, 1, ids.System}
