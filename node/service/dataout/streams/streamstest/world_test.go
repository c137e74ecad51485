package streamstest_test

import (
	"context"
	"encoding/base64"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/core/system/systemtest"
	"dormouse/node/service/dataout/streams/streamstest"
	"dormouse/node/service/fleet/fleettest"
	"dormouse/node/service/groups"
	"dormouse/node/service/login"
)

const (
	password = "a word that nobody guesses"
	base     = "http://localhost"
)

// world is a node behind the real HTTP API, on pipes and on the clock of synctest. The tenants acme
// and other each have the administrators ann and bob.
type world struct {
	*testing.T
	*streamstest.Node
	store   *storetest.Store
	people  *login.Service
	client  *http.Client
	handler atomic.Pointer[http.Handler]
	commits atomic.Int64
}

func inWorld(t *testing.T, test func(w *world)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		door := owner.NewDoor(owner.Options{Env: &endpoint.Env{}})
		group := system.New(system.Options{Store: systemtest.New(), Door: door})
		w := &world{T: t, store: new(storetest.Store)}
		w.people = login.New(login.Options{Group: group, Cost: access.Cost{Memory: 64, Time: 1, Threads: 1}})
		door.Open(nil, w.people, group)
		_, err := w.people.First(t.Context(), password)
		w.check(err)
		w.addTenant("acme")
		w.addTenant("other")
		w.listen()
		w.start()
		test(w)
	})
}

func (w *world) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func root(tenant string) *access.Principal {
	return &access.Principal{Tenant: tenant, Home: access.Management, User: "admin", Permissions: access.AllPermissions}
}

func (w *world) addTenant(id string) {
	_, err := w.people.CreateTenant(w.Context(), root(access.Management), access.NewTenant{ID: id})
	w.check(err)
	for _, name := range []string{"ann", "bob"} {
		_, err = w.people.CreateUser(w.Context(), root(id), access.NewUser{Name: name, Roles: access.RoleTenantAdmin, Password: password})
		w.check(err)
	}
}

func (w *world) changeAnn(c access.UserChange) {
	_, err := w.people.ChangeUser(w.Context(), root("acme"), "ann", c, 0)
	w.check(err)
}

// anyObject is an inventory that has the objects below 100.
type anyObject struct{ api.Backend }

func (b anyObject) Object(ctx context.Context, id ids.Object) (m platform.ManagedObject, err error) {
	if id < 100 {
		return m, nil
	}
	return b.Backend.Object(ctx, id)
}

// start starts the node, or another one on the same records.
func (w *world) start() {
	w.Node = streamstest.Start(w.T, w.store, w.people.System(), func(*wire.Batch) { w.commits.Add(1) })
	inventory := fleettest.New(w.T).Backend
	w.handler.Store(new(admin.NewHandler(admin.Options{
		Access: w.people, Backend: func(tenant string) api.Backend { return anyObject{inventory(tenant)} },
		Routes: []admin.RouteSet{admin.StreamRoutes(w.Hub), admin.RealtimeRoutes(w.Realtime), admin.NotificationRoutes(w.Notifications)},
	})))
}

func (w *world) restart() {
	w.Stop()
	w.start()
}

// pipes is a listener without a network.
type pipes struct {
	conns  chan net.Conn
	closed sync.Once
}

func (p *pipes) Accept() (net.Conn, error) {
	if c := <-p.conns; c != nil {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (p *pipes) Close() error   { p.closed.Do(func() { close(p.conns) }); return nil }
func (p *pipes) Addr() net.Addr { return new(net.TCPAddr) }

func (w *world) listen() {
	l := &pipes{conns: make(chan net.Conn)}
	server := &http.Server{ReadTimeout: 30 * time.Second, WriteTimeout: 150 * time.Second,
		Handler: http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) { (*w.handler.Load()).ServeHTTP(rw, r) })}
	go server.Serve(l)
	w.client = &http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		l.conns <- far
		context.AfterFunc(w.Context(), func() { near.Close() })
		return near, nil
	}}}
	w.Cleanup(func() {
		server.Close()
		pass(time.Minute) // the library of WebSockets ends its goroutines by timers
	})
}

func token(user string) string {
	return base64.StdEncoding.EncodeToString([]byte(user + ":" + password))
}

// send makes a request as a user, or with a bearer token, or with "" as a stranger. header has names
// and values in turn.
func (w *world) send(user, method, path, body string, header ...string) *http.Response {
	w.Helper()
	r := httptest.NewRequestWithContext(w.Context(), method, base+path, strings.NewReader(body))
	r.RequestURI, r.Header = "", headerOf(append(header, "Content-Type", "application/json"))
	if strings.Contains(user, "/") {
		r.Header.Set("Authorization", "Basic "+token(user))
	} else if user != "" {
		r.Header.Set("Authorization", "Bearer "+user)
	}
	response, err := w.client.Do(r)
	w.check(err)
	return response
}

func headerOf(pairs []string) http.Header {
	h := http.Header{}
	for i := 0; i < len(pairs); i += 2 {
		h.Set(pairs[i], pairs[i+1])
	}
	return h
}

// want returns the body of an answer that must have the status.
func (w *world) want(status int, user, method, path, body string, header ...string) string {
	w.Helper()
	response := w.send(user, method, path, body, header...)
	defer response.Body.Close()
	if response.StatusCode == http.StatusOK && status != http.StatusOK {
		w.Fatalf("%s %s: 200, want %d", method, path, status)
	}
	text, _ := io.ReadAll(response.Body)
	if response.StatusCode != status {
		w.Fatalf("%s %s: %d %s, want %d", method, path, response.StatusCode, text, status)
	}
	return string(text)
}

func (w *world) contains(text string, parts ...string) {
	w.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			w.Fatalf("%s lacks %s", text, part)
		}
	}
}

func (w *world) equal(got, want string) {
	w.Helper()
	if got != want {
		w.Fatalf("got %q, want %q", got, want)
	}
}

// tokenOfAnn returns an API token with some permissions.
func (w *world) tokenOfAnn(scope access.Permissions, session bool) (access.TokenID, string) {
	by := &access.Principal{Tenant: "acme", Home: "acme", User: "ann", Permissions: access.RoleTenantAdmin.Permissions()}
	t, text, err := w.people.MakeToken(w.Context(), by, access.NewToken{Scope: scope, Expires: time.Now().Add(time.Hour), Session: session})
	w.check(err)
	return t.ID, string(text)
}

// log commits changes of a device in one batch. The device's ID modulo 4 is its shard.
func (w *world) log(tenant string, device ids.Object, add func(s *changelog.Subject, b *wire.Batch)) {
	w.Helper()
	at, _ := w.Door.Led(ids.Shard(device % 4))
	w.check(at.Write(w.Context(), func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) error {
		add(s.SubjectOf(tenant, device, "", now), &fx.Batch)
		return nil
	}))
}

// raise logs a new alarm of each type.
func (w *world) raise(tenant string, device ids.Object, types ...string) {
	w.Helper()
	w.log(tenant, device, func(s *changelog.Subject, b *wire.Batch) {
		for _, typ := range types {
			s.LogAlarm(b, changelog.Created, newAlarm(device, typ))
		}
	})
}

// remove logs that something of a kind was deleted. Its ID and its type are name.
func (w *world) remove(tenant string, device ids.Object, kind changelog.Kinds, name string) {
	w.Helper()
	w.log(tenant, device, func(s *changelog.Subject, b *wire.Batch) {
		s.LogDeletion(b, kind, changelog.Deletion{ID: name, Type: name})
	})
}

// relate makes an object a child asset, and returns a function that ends this.
func (w *world) relate(child, parent ids.Object) (end func()) {
	shard, key := ids.Shard(child%4), groups.Link{Object: child, Relation: platform.AssetParents, Other: parent}.Key()
	w.store.Put(shard, wire.ClassRelation, key, groups.Stamp(1).Append(nil))
	return func() { w.store.Delete(shard, wire.ClassRelation, key) }
}

// inbox gathers what a stream or socket receives.
type inbox struct {
	mu    sync.Mutex
	texts []string
	end   error
}

func (in *inbox) put(text string, end error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.end = end; end == nil {
		in.texts = append(in.texts, text)
	}
}

// take returns what has come since the last call, once all goroutines are idle.
func (in *inbox) take() []string {
	synctest.Wait()
	in.mu.Lock()
	defer in.mu.Unlock()
	texts := in.texts
	in.texts = nil
	return texts
}

func (in *inbox) ended() error {
	synctest.Wait()
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.end
}

type socket struct {
	inbox
	w    *world
	conn *websocket.Conn
}

// dial opens a socket, or returns the status that refuses it.
func (w *world) dial(path string, header ...string) (*socket, int) {
	w.Helper()
	conn, response, err := websocket.Dial(w.Context(), base+path, &websocket.DialOptions{HTTPClient: w.client, HTTPHeader: headerOf(header)})
	if response == nil {
		w.Fatal(err)
	} else if err != nil {
		return nil, response.StatusCode
	}
	conn.SetReadLimit(-1)
	s := &socket{w: w, conn: conn}
	go func() {
		for err := error(nil); err == nil; {
			var text []byte
			_, text, err = conn.Read(w.Context())
			s.put(string(text), err)
		}
	}()
	return s, response.StatusCode
}

func (s *socket) say(text string) {
	s.w.Helper()
	s.w.check(s.conn.Write(s.w.Context(), websocket.MessageText, []byte(text)))
}

func newAlarm(device ids.Object, typ string) *series.Alarm {
	a := &series.Alarm{Severity: series.Major, Status: series.Active, Count: 1, First: series.Key{Device: device}}
	a.Type, a.Text = typ, "text"
	return a
}

// pass moves the clock of synctest on.
func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}
