package runner

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/crowd"
	"dormouse/bench/device/secure"
	"dormouse/bench/scenario"
	"dormouse/bench/scenario/virtual"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
)

// network is a crowd.Socket or crowd.Ports.
type network interface {
	Send([]crowd.Datagram) error
	Receive(wait time.Duration, f func(crowd.Server, crowd.Source, []byte)) error
	Close() error
}

// maxPrefix leaves room for group and number in a Uri-Query of 255 bytes.
const maxPrefix = 200

// check refuses at the start what would fail in the middle of a run.
func (r *run) check() error {
	for _, g := range r.scenario.Groups {
		if err := r.checkServers(g); err != nil {
			return err
		}
		if g.Meter && r.Process == nil {
			return fmt.Errorf("group %q requires --spawn, because simulating meters changes the server's device types", g.Name)
		}
		if err := r.checkTenant(g); err != nil {
			return err
		}
	}
	for _, p := range r.scenario.Phases {
		if p.KillServer && r.Process == nil {
			return fmt.Errorf("phase %q uses kill-server, which requires --spawn", p.Name)
		}
		if p.StayDown && len(r.Others) < 2 {
			return fmt.Errorf("phase %q uses stay-down, which requires --nodes 3 or more", p.Name)
		}
		if p.Campaign != nil && r.API == "" {
			return fmt.Errorf("phase %q has a campaign, which requires --spawn or --api", p.Name)
		}
	}
	if r.scenario.MapTemperature && r.Process == nil {
		return errors.New("map-temperature requires --spawn, because it changes the server's device types")
	}
	if len(r.Prefix) > maxPrefix {
		return fmt.Errorf("--prefix has %d bytes, but at most %d are allowed", len(r.Prefix), maxPrefix)
	}
	if err := r.checkOpenFiles(); err != nil {
		return err
	}
	if r.Meter.PID == 0 {
		return nil
	}
	_, err := r.Meter.CPU()
	return err
}

func (r *run) servers() []netip.AddrPort { return slices.Concat(r.CoAP, r.CoAPS) }

// connect opens one socket for all devices if the servers are on IPv4 loopback.
func (r *run) connect() (err error) {
	servers := r.servers()
	shared := !r.OwnPorts
	if n := max(len(servers), len(r.TCP)+len(r.TLS)); n >= int(crowd.Stranger) {
		return fmt.Errorf("%d servers are specified, but at most %d are allowed", n, crowd.Stranger-1)
	}
	if len(servers) == 0 {
		r.network = noDatagrams{}
		return nil
	}
	var places []crowd.Server
	for i, s := range servers {
		places = append(places, crowd.Server(i))
		shared = shared && s.Addr().Is4() && s.Addr().IsLoopback()
	}
	r.naming.Plain = places[:len(r.CoAP)]
	r.naming.Secure = places[len(r.CoAP):]
	if shared {
		r.network, err = crowd.Open(servers)
	} else {
		r.network, err = crowd.OpenPorts(servers, r.scenario.Devices())
	}
	return err
}

// prepareCertificates gives the groups with certificates their CA and their trust in the server.
// A CA that cannot be removed afterwards does not fail the run, for its key is gone.
func (r *run) prepareCertificates(ctx context.Context) (removeCA func(), err error) {
	if !slices.ContainsFunc(r.scenario.Groups, func(g *scenario.Group) bool { return g.Security.UsesCertificates() }) {
		return func() {}, nil
	}
	r.naming.Certificates = new(secure.Certificates)
	if r.Certificates != nil {
		*r.naming.Certificates = *r.Certificates
	}
	undo, err := api.CompleteCertificates(ctx, r.API, r.naming.Certificates)
	return func() {
		if err := undo(); err != nil {
			fmt.Fprintln(r.Live.To, err)
		}
	}, err
}

// provision tells a dormouse the keys of the DTLS devices, and the names of those with certificates.
// It has the objects of meters recorded.
func (r *run) provision(ctx context.Context) error {
	for _, g := range r.scenario.Groups {
		ctx, err := r.prepareTenant(ctx, g)
		if err == nil && g.Meter {
			err = api.RecordMeters(ctx, r.API)
		}
		if err != nil {
			return err
		}
		if r.API == "" || g.Security == scenario.Plain {
			continue
		}
		if g.Security.UsesCertificates() {
			fmt.Fprintf(r.Live.To, "registering the %d devices of group %s\n", g.Devices, g.Name)
			if err := api.RegisterX509(ctx, r.API, g.Devices, func(n int) string { return r.naming.Endpoint(g, n) }); err != nil {
				return err
			}
			continue
		}
		fmt.Fprintf(r.Live.To, "uploading the %d keys of group %s\n", g.Devices, g.Name)
		key := func(n int) secure.Credential { return r.Credentials.Of(r.naming.Endpoint(g, n)) }
		if err := api.PostCredentials(ctx, r.API, g.Devices, key); err != nil {
			return err
		}
	}
	return nil
}

// orders are the loads of a phase whose operations are followed to their success.
type orders struct {
	awaited atomic.Int32 // that have not ended
	longest atomic.Int64 // time that one took
}

func (o *orders) end(took time.Duration) {
	for old := o.longest.Load(); int64(took) > old && !o.longest.CompareAndSwap(old, int64(took)); {
		old = o.longest.Load()
	}
	o.awaited.Add(-1)
}

// order has a dormouse begin the observations, reads and updates that a phase waits for.
// With another server that is left to the user.
func (r *run) order(ctx context.Context, p *scenario.Phase) *orders {
	o := new(orders)
	start := time.Now()
	await := slices.ContainsFunc(p.Thresholds, func(t scenario.Threshold) bool { return t.Metric == scenario.OperationsMax })
	for _, l := range p.Loads {
		switch {
		case !l.Action.ByServer():
		case l.Action == scenario.Observe && l.Group.Meter: // their objects are recorded
		case r.API == "":
			r.Live.Clear()
			fmt.Fprintf(r.Live.To, "%s.%s: waiting for you to start this action on the server\n", l.Group.Name, l.Action)
		default:
			if await {
				o.awaited.Add(1)
			}
			r.background.Go(func() {
				if err := r.orderLoad(ctx, l, await); err != nil {
					r.abort(err)
				} else if await {
					o.end(time.Since(start) - l.After)
				}
			})
		}
	}
	return o
}

func (r *run) orderLoad(ctx context.Context, l *scenario.Load, await bool) error {
	if !timing.Sleep(ctx, l.After) {
		return context.Cause(ctx)
	}
	ctx = api.InTenant(ctx, l.Group.Tenant)
	command := "observe " + virtual.Sensor.String()
	switch {
	case l.Action == scenario.Read && l.Group.Cells > 0:
		command = "read /4/0\nread /3/0"
	case l.Action == scenario.Read:
		command = "read /3/0"
	case l.Action == scenario.Firmware:
		version, url, err := r.uploadImage(ctx, l.ImageSize)
		if err != nil {
			return err
		}
		command = "fwupdate " + firmwareName + ";" + version + ";" + url
	}
	devices, known := r.found.Load(l.Group) // a search of a large inventory takes seconds
	if !known {
		found, err := api.Find(ctx, r.API, r.endpoints(l.Group))
		if err != nil {
			return err
		}
		devices, _ = r.found.LoadOrStore(l.Group, found)
	}
	return api.OrderEach(ctx, r.API, devices.(map[string]ids.Object), command, await)
}

// endpoints are the names of the devices of some groups.
func (r *run) endpoints(groups ...*scenario.Group) map[string]bool {
	names := map[string]bool{}
	for _, g := range groups {
		for n := range g.Devices {
			names[r.naming.Endpoint(g, n)] = true
		}
	}
	return names
}

const firmwareName = "dormouse-bench"

// uploadImage stores a firmware at the server, in a version that no device runs.
func (r *run) uploadImage(ctx context.Context, size int) (version, url string, err error) {
	version = fmt.Sprintf("2.%d", time.Now().UnixMilli())
	url, err = api.Upload(ctx, r.API, firmwareName+".bin", image(version, size))
	return version, url, err
}

// image is a firmware that names its version and does not compress.
func image(version string, size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b) // never fails
	copy(b, "version="+version+"\n")
	return b
}
