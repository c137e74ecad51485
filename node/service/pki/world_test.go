package pki_test

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"log/slog"
	"net/netip"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/client"
	"dormouse/actors/endpoint"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/filter"
	"dormouse/internal/domain/provision"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/nodetest"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/core/system/systemtest"
	"dormouse/node/service/credentials"
	"dormouse/node/service/fleet"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/catest"
	"dormouse/node/service/pki/pkitest"
	"dormouse/node/transport/dtls"
)

type pair = pkitest.Pair

// world is a node in memory with the tenants acme and evil, real endpoints, and no sockets.
type world struct {
	*testing.T
	*pki.Service
	node    *nodetest.Node
	store   *storetest.Store
	fleet   *fleet.Fleet
	options pki.Options

	broken     atomic.Bool  // Authenticate and the system group cannot read
	reads      atomic.Int64 // of those two
	leaderless atomic.Bool  // the system group has no leader
	quota      int64        // of devices, for each tenant
	keys       byte         // counts sessions, so that their keys differ
}

var errDisk = errors.New("the disk fails")

func (w *world) read() error {
	if w.reads.Add(1); w.broken.Load() {
		return errDisk
	}
	return nil
}

type failingState struct {
	wire.Reader
	w *world
}

func (s failingState) Get(shard ids.Shard, class wire.Class, key, dst []byte) ([]byte, bool, error) {
	if err := s.w.read(); err != nil {
		return nil, false, err
	}
	return s.Reader.Get(shard, class, key, dst)
}

type failingGroup struct {
	system.Store
	w *world
}

func (s failingGroup) Get(shard ids.Shard, class wire.Class, key, dst []byte) ([]byte, bool, error) {
	return failingState{s.Store, s.w}.Get(shard, class, key, dst)
}

func (s failingGroup) Lead() (uint64, bool) {
	term, leads := s.Store.Lead()
	return term, leads && !s.w.leaderless.Load()
}

func (w *world) countDevices(ctx context.Context, tenant string) (int64, error) {
	all, _ := filter.Language{}.Selection(url.Values{"fragmentType": {"lwm2mEndpoint"}})
	list, err := w.fleet.In(tenant).Objects(ctx, all, api.Page{Size: 1, Total: true})
	return list.Total, err
}

func newWorld(t *testing.T) *world {
	w, store, logger := &world{T: t}, new(storetest.Store), slog.New(slog.DiscardHandler)
	w.store = store
	w.node = nodetest.New(store, func(shard ids.Shard, b *wire.Batch) error { store.Apply(shard, b); return nil })
	env := w.node.Env
	env.Seal, env.Config = catest.Ring(t, 1), endpoint.Config{AwakeTime: -1, MaxQueued: 9, RequestTimeout: time.Minute, MaxRequestTimeout: time.Hour, ServerKnown: true}
	door := owner.NewDoor(owner.Options{Env: env, Logger: logger})
	records := systemtest.New()
	var tenants wire.Batch
	for _, name := range []string{"acme", "evil", access.Management} {
		tenants.Put(wire.ClassTenant, access.TenantKey(name), nil)
	}
	term, _ := records.Lead()
	records.Propose(term, &tenants, w.must)
	group := system.New(system.Options{Store: failingGroup{records, w}, Door: door})
	w.fleet = fleet.New(env, store, door, credentials.New(env, store, door, logger), logger, fleet.Options{})
	w.fleet.Follow(func(ids.Node) string { return "n1" })
	door.Open(w.node, group)
	w.options = pki.Options{Group: group, Env: env, State: failingState{store, w}, Register: func(ctx context.Context, tenant string, d provision.Device) error {
		return w.fleet.In(tenant).RegisterUnclaimed(ctx, d)
	}, DeviceQuota: func(string) (int64, error) { return w.quota, nil }, CountDevices: w.countDevices}
	w.restart()
	return w
}

// restart forgets all that is in memory.
func (w *world) restart() {
	w.Service = pki.New(w.options)
	w.node.Env.CheckProof = w.CheckProof
	w.node.Restart()
}

func (w *world) must(err error) {
	if w.Helper(); err != nil {
		w.Fatal(err)
	}
}

func admin(tenant string) *access.Principal {
	return &access.Principal{Tenant: tenant, Home: tenant, User: "ann", Permissions: access.TenantAdmin}
}

func platformAdmin(tenant string) *access.Principal {
	return &access.Principal{Tenant: tenant, Home: access.Management, User: "admin", Permissions: access.AllPermissions}
}

func fingerprint(c *pair) string { return pki.Fingerprint(c.Certificate) }

func (w *world) trust(tenant string, authorities ...*pair) {
	w.Helper()
	for _, c := range authorities {
		_, err := w.Add(w.Context(), admin(tenant), nil, pki.Change{PEM: new(c.PEM()), Status: new(pki.Enabled)})
		w.must(err)
	}
}

func (w *world) update(tenant string, c *pair, change pki.Change) error {
	_, err := w.Update(w.Context(), admin(tenant), fingerprint(c), change)
	return err
}

func (w *world) disable(tenant string, c *pair) {
	w.must(w.update(tenant, c, pki.Change{Status: new(pki.Disabled)}))
}

// prove signs the present code of a certificate with a key.
func (w *world) prove(tenant string, c, signer *pair) error {
	shown, err := w.Get(tenant, fingerprint(c))
	if err == nil {
		_, err = w.Prove(w.Context(), admin(tenant), fingerprint(c), signer.SignCode(shown.Code))
	}
	return err
}

// registrar lets a CA register devices for a tenant.
func (w *world) registrar(tenant string, c *pair) {
	w.Helper()
	w.trust(tenant, c)
	w.must(errors.Join(w.prove(tenant, c, c), w.update(tenant, c, pki.Change{AutoRegistration: new(true)})))
}

func (w *world) revoke(tenant string, c *pair) {
	w.must(w.Revoke(w.Context(), admin(tenant), []pki.Revocation{{Serial: c.SerialNumber.Text(16)}}))
}

type fields = map[string]any

func (w *world) tryRegister(tenant, name, mode string, more fields) error {
	all := fields{"endpointId": name, "securityMode": mode}
	for k, v := range more {
		all[k] = v
	}
	body, _ := json.Marshal(all)
	d, _, err := provision.Parse(body, w.fleet.Rules())
	if err == nil {
		_, err = w.fleet.In(tenant).Register(w.Context(), d, api.IdempotencyKey{})
	}
	return err
}

func (w *world) register(tenant, name, mode string, more fields) {
	w.Helper()
	w.must(w.tryRegister(tenant, name, mode, more))
}

func (w *world) id(name string) ids.Endpoint { return w.node.Env.Key.Endpoint(name) }

func (w *world) change(tenant, name string, change fields) {
	w.Helper()
	body, _ := json.Marshal(change)
	_, err := w.fleet.In(tenant).ChangeRegistration(w.Context(), w.id(name).Object(), body)
	w.must(err)
}

func (w *world) move(name, tenant string) {
	w.must(w.node.Post(w.id(name), &endpoint.Move{Tenant: tenant, Reply: w.must}))
}

// tenantOf returns who has a name, or "nobody".
func (w *world) tenantOf(name string) string {
	tenant, known, err := w.fleet.TenantOf(w.id(name))
	if w.must(err); !known {
		return "nobody"
	}
	return tenant
}

func chain(sent ...*pair) (c dtls.Client) {
	for _, p := range sent {
		c.Chain = append(c.Chain, p.Certificate)
	}
	return c
}

func rawKey(p *pair) dtls.Client { return dtls.Client{RawKey: p.RawSubjectPublicKeyInfo} }

func validity(from, to time.Duration) pkitest.Option {
	return func(c *x509.Certificate) { c.NotBefore, c.NotAfter = time.Now().Add(from), time.Now().Add(to) }
}

// The two servers.
const (
	atServer    = false
	atBootstrap = true
)

// want checks the verdict on a client: "in as NAME", or "CAUSE for TENANT" with the tenant that sees the refusal.
func (w *world) want(server bool, c dtls.Client, want string) {
	w.Helper()
	credential, err := w.Authenticate(server, c)
	got := "in as " + credential.Endpoint
	if r, isRefusal := errors.AsType[*pki.Refusal](err); isRefusal {
		got = r.Cause.String() + " for " + cmp.Or(r.Tenant, "management")
	} else if err != nil {
		got = err.Error()
	}
	if got != want {
		w.Errorf("%s, want %s (%v)", got, want, err)
	}
}

// handle gives an event to a client that is loaded for it, as after a sleep.
func (w *world) handle(name string, ev endpoint.Event) (sends []endpoint.Send, notices []endpoint.Notice) {
	configs := &client.Configs{
		Env: w.node.Env, Server: func(bool) string { return "coaps://example.com" }, Bootstrap: func(bool) string { return "coaps://example.com:1" },
		Certificates: func(string, string, bool) (client.ServerCertificate, error) {
			return client.ServerCertificate{Certificate: []byte("ours")}, nil
		},
	}
	w.must(w.node.Do(w.node.Env.Shards.Of(w.id(name)), func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) {
		c, err := client.Load(s, w.id(name), &bootstrap.Env{Configs: configs, Random: w.node.Env.Random})
		w.must(err)
		c.Handle(now, ev, fx)
		sends, notices = fx.Sends, fx.Notices
	}, nil))
	return sends, notices
}

// device is the client's end of a DTLS session.
type device struct {
	*world
	name   string
	path   wire.ReturnPath
	cipher *dtlsrec.Cipher
	next   uint64
}

func pathTo(server bool) wire.ReturnPath {
	path := wire.ReturnPath{Peer: netip.MustParseAddrPort("192.0.2.1:1"), Local: netip.MustParseAddr("192.0.2.9"), Listener: wire.SecureListener}
	if server == atBootstrap {
		path.Listener |= wire.BootstrapListener
	}
	return path
}

// establish ends a handshake that was made with a credential, and with a PSK identity unless that is "".
func (w *world) establish(server bool, c dtls.Credential, identity string) (d *device, err error) {
	w.keys++
	secrets := dtlsrec.Secrets{Suite: dtlsrec.ECDSACCM8, Master: bytes.Repeat([]byte{w.keys}, 48)}
	s, err := session.New(session.Established{Secrets: secrets, Identity: identity, Proof: c.Proof, Sent: 1, Window: dtlsrec.FullWindow(0)})
	w.must(err)
	d = &device{world: w, name: c.Endpoint, path: pathTo(server)}
	d.cipher, err = dtlsrec.NewCipher(secrets, false)
	w.must(err)
	w.handle(c.Endpoint, &endpoint.Establish{Session: s, Path: d.path, Serial: c.Serial, Reply: func(failed error) { err = failed }})
	return d, err
}

func (w *world) connect(server bool, c dtls.Client) *device {
	w.Helper()
	credential, err := w.Authenticate(server, c)
	w.must(err)
	d, err := w.establish(server, credential, "")
	w.must(err)
	return d
}

func request(id uint16, server bool, name string) []byte {
	m := coap.Message{Type: coap.Confirmable, Code: coap.POST, MessageID: id, Options: []coap.Option{{ID: coap.OptUriPath, Value: []byte("bs")}}}
	if server == atServer {
		m.Options[0].Value, m.Payload = []byte("rd"), []byte("</3/0>")
	}
	if name != "" {
		m.Options = append(m.Options, coap.Option{ID: coap.OptUriQuery, Value: []byte("ep=" + name)})
	}
	raw, _ := m.Append(nil)
	return raw
}

// ask sends a Register or Bootstrap-Request under a name, and returns what comes back.
func (d *device) ask(name string) string {
	d.next++
	datagram := &endpoint.Datagram{}
	datagram.TakeSealed(d.path, d.cipher.Seal(nil, dtlsrec.TypeApplicationData, session.Epoch, d.next, nil, request(uint16(d.next), d.path.Bootstrap(), name)))
	return d.describe(d.handle(d.name, datagram))
}

// describe returns the code of the first message, "closed" or "silence", and why the device was refused.
func (d *device) describe(sends []endpoint.Send, notices []endpoint.Notice) string {
	said := "silence"
	if len(sends) > 0 {
		h, fragment, _, err := dtlsrec.ParseHeader(sends[0].Payload, 0)
		d.must(err)
		plain, kind, err := d.cipher.Open(nil, h, fragment)
		d.must(err)
		if said = "closed"; kind == dtlsrec.TypeApplicationData {
			said = coap.Code(plain[1]).String()
		}
	}
	for _, n := range notices {
		if n.Refused != nil {
			said += ": " + n.Refused.Why
		}
	}
	return said
}

func (d *device) want(name, want string) {
	d.Helper()
	if got := d.ask(name); got != want {
		d.Errorf("%s as %q gets %q, want %q", d.name, name, got, want)
	}
}
