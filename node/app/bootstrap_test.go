package app_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	simulated "dormouse/bench/device"
	"dormouse/bench/device/secure"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

// diary is what a fleet tells.
type diary struct {
	mu   sync.Mutex
	text strings.Builder
	news chan struct{} // gets one where something was written
}

func (d *diary) Write(b []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	select {
	case d.news <- struct{}{}:
	default:
	}
	return d.text.Write(b)
}

func (d *diary) String() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.text.String()
}

// await waits until the diary has a text.
func (d *diary) await(t *testing.T, text string) {
	t.Helper()
	d.awaitNth(t, 1, text)
}

func (d *diary) awaitNth(t *testing.T, n int, text string) {
	t.Helper()
	late := time.After(60 * time.Second)
	for strings.Count(d.String(), text) < n {
		select {
		case <-d.news:
		case <-late:
			t.Fatalf("no %q in\n%s", text, d)
		}
	}
}

// herded runs simulated devices until the end of the test.
func herded(t *testing.T, o simulated.FleetOptions) *diary {
	t.Helper()
	d := &diary{news: make(chan struct{}, 1)}
	o.Verbose, o.Seed = true, 1
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- simulated.RunFleet(ctx, o, d) }()
	t.Cleanup(func() {
		cancel()
		check(t, <-ended)
		if t.Failed() || testing.Verbose() {
			t.Log(d)
		}
	})
	return d
}

// accounts are what devices prove themselves by at the bootstrap server.
var accounts = secure.Credentials{Seed: "bootstrap"}

// bootstrapped registers a device by the API and lets it run, with an account of that
// scheme. fields are those of its registration beside.
func bootstrapped(t *testing.T, api *apptest.API, prefix, uri, fields string) *diary {
	t.Helper()
	o := simulated.FleetOptions{Prefix: prefix}
	o.Bootstrap = uri
	if strings.HasPrefix(uri, "coaps:") {
		account := accounts.Of(prefix + "0")
		fields += fmt.Sprintf(`,"bootstrapSecurityMode":"PSK","bootstrapPskId":%q,"bootstrapPskKey":"%x"`, account.Identity, account.Key)
		o.Security = &simulated.Security{Credentials: accounts}
	}
	body := fmt.Sprintf(`{"endpointId":"%s0",%s}`, prefix, fields)
	must[apptest.Reply](t)(api.Expect(http.StatusCreated, http.MethodPost, registrations, body))
	return herded(t, o)
}

// TestBootstrap: devices that know the bootstrap server alone are given their servers,
// register there, and prove themselves by what they were given.
func TestBootstrap(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	for prefix, fields := range map[string]string{
		"plain-":     `"securityMode":"NO_SEC"`,
		"sealed-":    `"securityMode":"PSK","lwm2mPskId":"server","lwm2mPskKey":"0123456789abcdef"`,
		"generated-": `"securityMode":"PSK_GENERATED"`,
	} {
		t.Run(prefix[:len(prefix)-1], func(t *testing.T) {
			t.Parallel()
			uri := "coap://" + n.BootstrapCoAP()[0].String()
			if prefix == "sealed-" {
				uri = "coaps://" + n.BootstrapCoAPS()[0].String()
			}
			d := bootstrapped(t, n.api, prefix, uri, fields)
			d.await(t, prefix+"0: registered at")

			// Told to ask again it does, and registers again.
			device := platform.DevicesPath + "/" + prefix + "0"
			if prefix == "generated-" {
				must[apptest.Reply](t)(n.api.Expect(http.StatusConflict, http.MethodPost, device+"/bootstrap", ""))
				typed(t, n)(cli.Done, "", "credentials", "allow-bootstrap", prefix+"0", "--always", "--confirm", "plain-bootstrap")
			}
			must[apptest.Reply](t)(n.api.Expect(http.StatusCreated, http.MethodPost, device+"/bootstrap", ""))
			d.awaitNth(t, 2, prefix+"0: registered at")
			must[apptest.Reply](t)(n.api.Expect(http.StatusCreated, http.MethodPost, device+"/update", ""))
			d.await(t, prefix+"0: updated at")

			found := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, registrations+"/"+prefix+"0", ""))
			id := must[string](t)(must[platform.Fragments](t)(platform.ParseFragments(found.Body)).Text("id"))
			list := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, platform.EventsPath+"?pageSize=10&source="+id, ""))
			var types []string
			for _, e := range must[apptest.Page](t)(apptest.DecodePage(list.Body, platform.EventsList)).Items {
				event := must[platform.EventJSON](t)(apptest.Decode[platform.EventJSON](e))
				types = append(types, strings.TrimPrefix(event.Type, "c8y_LWM2MDevice"))
			}
			const want = "Registration BootstrapEnd BootstrapStart Registration BootstrapEnd BootstrapStart"
			if got := strings.Join(types, " "); got != want {
				t.Errorf("events %s, want %s", got, want)
			}
		})
	}
}

// TestBootstrapOutlivesTheNode: it is killed while devices are being given their servers,
// and goes on with them when it is started again, DTLS sessions included.
func TestBootstrapOutlivesTheNode(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	data := t.TempDir()
	p := must[*process](t)(launch(t, data))
	t.Cleanup(func() { check(t, p.stop()) })
	api := apptest.NewAPI(p.http)
	defer api.Close()
	var diaries []*diary
	for i := range 4 {
		uri := "coap://" + p.bootstrap
		if i%2 == 1 {
			uri = "coaps://" + p.bootstraps
		}
		diaries = append(diaries, bootstrapped(t, api, fmt.Sprintf("survivor-%d-", i), uri, `"securityMode":"PSK_GENERATED"`))
	}
	diaries[3].await(t, "served PUT")
	addresses := p.addresses()
	check(t, p.kill())
	p = relaunch(t, data, addresses)
	for _, d := range diaries {
		d.await(t, ": registered at")
	}
}

// TestBootstrapAtAnyNode: devices ask whichever node, and are served by the one that leads
// their shard.
func TestBootstrapAtAnyNode(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	first := start(t, memberOf(t.TempDir(), "a"), app.Options{})
	nodes := []node{first, start(t, memberOf(t.TempDir(), "b", first.ClusterAddress().String()), app.Options{})}
	awaitBalance(t, nodes)
	var diaries []*diary
	for i := range 8 {
		at := nodes[i%2]
		uri := "coap://" + at.BootstrapCoAP()[0].String()
		if i >= 4 {
			uri = "coaps://" + at.BootstrapCoAPS()[0].String()
		}
		diaries = append(diaries, bootstrapped(t, nodes[i/2%2].api, fmt.Sprintf("any-%d-", i), uri, `"securityMode":"NO_SEC"`))
	}
	for _, d := range diaries {
		d.await(t, ": registered at")
	}
	forwarded := 0.0
	for _, n := range nodes {
		forwarded += metric(must[map[string]float64](t)(n.api.Metrics()), "shell_forwarded_total")
	}
	if forwarded == 0 {
		t.Error("no datagram went to another node: nothing was tested")
	}
}
