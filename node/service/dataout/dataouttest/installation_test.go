//go:build servers

package dataouttest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"dormouse/internal/util/ports/portstest"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/persistence/store"
)

// installation is one node or a cluster in the test's process. Its methods use the API of a node
// that runs, as the first administrator.
type installation struct {
	t        *testing.T
	settings []config.Config
	nodes    []*app.App
	api      *apptest.API
}

func install(t *testing.T, nodes int, mail config.Mail) *installation {
	in := &installation{t: t, nodes: make([]*app.App, nodes)}
	for i := range nodes {
		c := config.Default()
		c.Data, c.HTTP, c.CoAP = t.TempDir(), "127.0.0.1:0", []string{loopback(freePort(t))}
		c.CoAPS, c.BootstrapCoAP, c.BootstrapCoAPS, c.Downloads.HTTP, c.Downloads.HTTPS = nil, nil, nil, "", ""
		c.AcceptUnknown, c.ReadAfterRegister, c.AdminPassword = true, false, apptest.AdminPassword
		c.Shards, c.Cache, c.LowSpace, c.FullSpace = 8, 8<<20, 2, 1
		c.OutboundTargets, c.PublicURL, c.Mail = "127.0.0.1", "https://iot.example.com", mail
		if nodes > 1 {
			c.Node, c.Cluster, c.SealKey = fmt.Sprint("n", i), portstest.Reserve(t).Address(0).String(), config.Secret(strings.Repeat("5e", 32))
		}
		if i > 0 {
			c.Join = []string{in.settings[0].Cluster}
		}
		in.settings = append(in.settings, c)
		in.start(i)
	}
	return in
}

func (in *installation) start(i int) {
	a, err := app.New(in.settings[i], app.Options{Store: func(o *store.Options) { o.MemTableBytes, o.BallastBytes = 4<<20, -1 }})
	must(in.t, err)
	in.t.Cleanup(func() { must(in.t, a.Stop()) })
	must(in.t, a.Start())
	in.nodes[i] = a
	in.use(i)
	Eventually(in.t, func() error {
		_, err := in.api.Expect(http.StatusOK, http.MethodGet, "/readyz", "")
		return err
	})
}

func (in *installation) use(i int) { in.api = apptest.NewAPI(in.nodes[i].HTTP().String()) }

// stop ends a node, which gives up all that it leads.
func (in *installation) stop(i int) {
	in.use((i + 1) % len(in.nodes))
	must(in.t, in.nodes[i].Stop())
}

// call expects a status, and returns the body of the answer.
func (in *installation) call(status int, method, path, body string, header ...string) string {
	in.t.Helper()
	reply, err := in.api.Expect(status, method, path, body, header...)
	must(in.t, err)
	return string(reply.Body)
}

// create posts an object, and returns the texts among the members of the answer.
func (in *installation) create(path, body string, header ...string) map[string]string {
	in.t.Helper()
	texts := map[string]string{}
	_ = json.Unmarshal([]byte(in.call(http.StatusCreated, http.MethodPost, path, body, header...)), &texts) // passes over other types
	return texts
}

// awaitStatus waits until the status of the subscription "s" is as wanted.
func (in *installation) awaitStatus(wanted func(s *subscriptions.Status, lastError string) bool) {
	in.t.Helper()
	Eventually(in.t, func() error {
		var s subscriptions.Subscription
		text := in.call(http.StatusOK, http.MethodGet, subscriptions.Path+"/s", "")
		must(in.t, json.Unmarshal([]byte(text), &s))
		if s.Status.LastError == nil {
			s.Status.LastError = new(subscriptions.Problem)
		}
		if !wanted(s.Status, s.Status.LastError.Message) {
			return fmt.Errorf("the subscription is %s", text)
		}
		return nil
	})
}

func expectText(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("%q is not in %s", part, got)
		}
	}
}
