package lifecycletest

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// fixture writes the records of one feature, as a user or a device would. Any of its functions may be nil.
type fixture struct {
	name string
	// tenant runs once in each tenant, before any device exists.
	tenant func(*visit)
	// party runs once for each party, at the same time as other fixtures. It therefore adds devices of its own.
	party func(*visit)
	// finish runs once after those two, on the simulated clock. It is for records that take time to appear.
	finish func(*simulation)
	// interrupt runs next, once for each party, while the clearing services are stalled. It is for work that is in progress.
	interrupt func(*visit)
	// plant runs last, and stores records directly. It is only for those that no request can leave behind on a single node.
	plant func(*planting)
}

var fixtures []fixture

// addFixture is called in the declaration of a blank variable, so that a fixture needs nothing but its own file.
func addFixture(f fixture) bool {
	fixtures = append(fixtures, f)
	return true
}

// visit is one party's run of a fixture. Its requests come from the party's administrator.
type visit struct {
	client
	*party
	node     *app.App
	key      ids.Key
	services string // the URL of serveFixtures, which has stopped when interrupt runs
}

const (
	refusingPath = "/refuse" // a webhook that rejects each message
	decoderPath  = "/decode" // a decoder service that cannot decode any payload
)

// serveFixtures stands in for the users' servers. At all other paths, it accepts each request.
func serveFixtures(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.URL.Path == refusingPath:
		w.WriteHeader(http.StatusBadRequest)
	case strings.HasPrefix(r.URL.Path, decoderPath):
		fmt.Fprint(w, `{"success":false}`)
	}
}

// populate runs the fixtures on a real node, and leaves its data and the list of devices in a directory.
func populate(t *testing.T, dir string) {
	data := filepath.Join(dir, dataFolder)
	c := settings(data)
	loopback := []string{"127.0.0.1:0"}
	c.CoAP, c.CoAPS, c.BootstrapCoAP, c.BootstrapCoAPS, c.PublicHost = loopback, loopback, loopback, loopback, "127.0.0.1"
	c.DecoderTargets, c.OutboundTargets = "127.0.0.1", "127.0.0.1" // where serveFixtures listens
	c.Downloads.HTTP = loopback[0]
	options := app.Options{PasswordCost: apptest.PasswordCost, Store: smallStore}
	check(t, must[*app.App](t)(app.New(c, options)).Stop())
	key := readKey(t, data)

	services := httptest.NewServer(http.HandlerFunc(serveFixtures))
	defer services.Close()
	node := must[*app.App](t)(app.New(c, options))
	defer func() { check(t, node.Stop()) }()
	check(t, node.Start())
	api := apptest.NewAPI(node.HTTP().String())
	defer api.Close()
	all := newParties()
	visitOf := func(t *testing.T, p *party) *visit {
		return &visit{client{t: t, api: p.login(api)}, p, node, key, services.URL}
	}
	for _, p := range []*party{all.Subject, all.Stranger} {
		client{t: t, api: api}.post(platform.TenantsPath, `{"id":%q,"adminName":%q,"adminPass":%q}`, p.Tenant, p.user("admin"), p.secret("password"))
		v := visitOf(t, p)
		v.await(platform.CurrentUserPath, p.user("admin"))
		for _, f := range fixtures {
			if f.tenant != nil {
				t.Run(f.name+"/"+p.Tenant, func(t *testing.T) { f.tenant(visitOf(t, p)) })
			}
		}
	}
	visitOf(t, all.Subject).post("/user/"+homeTenant+"/users", `{"userName":%q,"password":%q,"accessRoles":["tenant-admin"]}`,
		all.Neighbour.user("admin"), all.Neighbour.secret("password"))
	if t.Failed() {
		return
	}
	t.Run("fixtures", func(t *testing.T) {
		for _, f := range fixtures {
			for _, p := range all.all() {
				if f.party != nil {
					t.Run(f.name+"/"+p.Name, func(t *testing.T) {
						t.Parallel()
						f.party(visitOf(t, p))
					})
				}
			}
		}
	})
	check(t, os.WriteFile(filepath.Join(dir, partiesFile), must[[]byte](t)(json.Marshal(all)), 0o600))
}

// operator returns the client of the administrator of all tenants.
func (v *visit) operator() client {
	return client{t: v.t, api: v.api.As("management/admin", apptest.AdminPassword)}
}

// addObject adds a managed object that is no device to those of the party, so that it is deleted and recovered too.
func (v *visit) addObject(role, id string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.Objects = append(v.Objects, device{Role: role, ID: must[ids.Object](v.t)(ids.ParseObject(id))})
}

// addGroup creates a group with one member, and returns its ID.
func (v *visit) addGroup(name string, member device) (id string) {
	v.t.Helper()
	id = v.post(platform.ObjectsPath, `{"name":%q,"c8y_IsDeviceGroup":{}}`, v.private(name))
	v.post(platform.ObjectsPath+"/"+id+"/childAssets", `{"managedObject":{"id":%q}}`, member.ID)
	return id
}

// nameDevice adds a device to the party, without telling the node. The devices of one role are in the same shard.
func (v *visit) nameDevice(role string) device {
	name := nameInShard(v.key, v.label(role), ids.Shard(crc32.ChecksumIEEE([]byte(role))%shards))
	return v.remember(device{Role: role, Endpoint: name, ID: v.key.Endpoint(name).Object()})
}

func nameInShard(key ids.Key, prefix string, shard ids.Shard) string {
	for number := 0; ; number++ {
		name := fmt.Sprintf("%s.%d.", prefix, number)
		if ids.Shards(shards).Of(key.Endpoint(name)) == shard {
			return name
		}
	}
}

func (v *visit) remember(d device) device {
	v.mu.Lock()
	defer v.mu.Unlock()
	if slices.ContainsFunc(v.Devices, func(other device) bool { return other.Role == d.Role }) {
		v.t.Fatalf("two fixtures add a device with the role %q", d.Role)
	}
	v.Devices = append(v.Devices, d)
	return d
}

// addDevice adds a device without DTLS. Each of the additional fields of its configuration begins with a comma.
func (v *visit) addDevice(role, fields string) device {
	v.t.Helper()
	d := v.nameDevice(role)
	v.post(platform.RegistrationsPath, `{"endpointId":%q,"securityMode":"NO_SEC"%s}`, d.Endpoint, fields)
	return d
}

// connect lets a device without DTLS register.
func (v *visit) connect(d device) *apptest.Device {
	v.t.Helper()
	connected := must[*apptest.Device](v.t)(apptest.NewDevice(v.node.CoAP()[0], d.Endpoint))
	v.t.Cleanup(func() { check(v.t, connected.Close()) })
	check(v.t, connected.Register())
	return connected
}

// send sends a SenML pack.
func (v *visit) send(from *apptest.Client, pack string, args ...any) {
	v.t.Helper()
	m := from.New(coap.Confirmable, coap.POST, "dp")
	m.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLJSON))
	m.Payload = fmt.Appendf(nil, pack, args...)
	v.exchange(from, m)
}

func (v *visit) exchange(from *apptest.Client, m *coap.Message) {
	v.t.Helper()
	response := must[*coap.Message](v.t)(from.Exchange(m))
	if !response.Code.IsSuccess() {
		v.t.Fatalf("the request to /%s got the response %s %s", m.Path(), response.Code, response.Payload)
	}
}

// sourceAndTime returns the first fields of a measurement, an event or an alarm.
func sourceAndTime(d device, ago time.Duration) string {
	return fmt.Sprintf(`"source":{"id":%q},"time":%q`, d.ID, timeAgo(ago))
}

func timeAgo(ago time.Duration) string { return time.Now().Add(-ago).UTC().Format(time.RFC3339) }
