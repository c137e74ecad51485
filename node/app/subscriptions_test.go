package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/client"
	"dormouse/node/service/dataout/subscriptions"
)

// receiver is a webhook that notes the text of each event, or else its type. It refuses the text "bad".
type receiver struct {
	mu  sync.Mutex
	got []string
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	var event struct {
		Type string
		Data struct{ Text string }
	}
	if json.NewDecoder(request.Body).Decode(&event) != nil || event.Data.Text == "bad" || request.Header.Get("webhook-signature") == "" {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	if event.Data.Text == "" {
		event.Data.Text = event.Type
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.got = append(r.got, event.Data.Text)
}

func (r *receiver) all() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.got)
}

// has reports that some text begins with the prefix.
func (r *receiver) has(prefix string) bool {
	return slices.ContainsFunc(r.all(), func(text string) bool { return strings.HasPrefix(text, prefix) })
}

func (r *receiver) await(t *testing.T, prefixes ...string) {
	t.Helper()
	check(t, apptest.Eventually(func() error {
		if i := slices.IndexFunc(prefixes, func(prefix string) bool { return !r.has(prefix) }); i >= 0 {
			return fmt.Errorf("the webhook has got %q, but not %q", r.all(), prefixes[i])
		}
		return nil
	}))
}

func TestSubscriptionDeliversToAWebhook(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	hook := new(receiver)
	server := httptest.NewServer(hook)
	defer server.Close()
	c := settings(t.TempDir())
	c.OutboundTargets, c.Shards = "127.0.0.1", 2
	n, ctx := start(t, c, app.Options{}), t.Context()
	api := must[*client.Client](t)(client.New(client.Config{URL: "http://" + n.HTTP().String(), User: "management/admin", Password: apptest.AdminPassword}))
	device := n.object(t, n.device(t, "meter")).ID
	raise := func(text string) {
		must[apptest.Reply](t)(n.api.Expect(201, "POST", "/alarm/alarms",
			fmt.Sprintf(`{"source":{"id":"%s"},"type":%q,"text":%[2]q,"severity":"MAJOR","time":%q}`, device, text, time.Now().Format(time.RFC3339))))
	}
	made := must[*client.Subscription](t)(api.CreateSubscription(ctx, "a", client.SubscriptionChange{
		Kinds: []string{"alarms"}, Filter: new("severity eq 'MAJOR'"), Target: map[string]any{"type": "webhook", "url": server.URL},
	}))
	raise("bad")
	raise("good")
	tested := must[*client.SubscriptionTest](t)(api.TestSubscription(ctx, "a", nil))
	hook.await(t, "good", "dormouse.test")
	if made.Target["secret"] == nil || !tested.Delivered {
		t.Errorf("%+v, %+v", made, tested)
	}

	check(t, api.PauseSubscription(ctx, "a"))
	check(t, apptest.Eventually(func() error {
		if s := must[*client.Subscription](t)(api.Subscription(ctx, "a")).Status; s.State != "paused" || s.Delivered != 1 || s.DeadLetters != 1 {
			return fmt.Errorf("%+v", s)
		}
		return nil
	}))
	for letter, err := range api.DeadLetters(ctx, "a") {
		if err != nil || letter.Endpoint != "meter" || !strings.Contains(letter.Reason, "400") {
			t.Errorf("%+v, %v", letter, err)
		}
	}
	if all := must[map[string]float64](t)(n.api.Metrics()); all[`dormouse_subscription_dead_letters_total{subscription="a",tenant="management"}`] != 1 {
		t.Errorf("the metrics do not count the dead letter: %v", all)
	}

	// The log does not reach back so far.
	check(t, api.RewindSubscription(ctx, "a", time.Now().Add(-time.Hour)))
	check(t, api.ResumeSubscription(ctx, "a"))
	hook.await(t, "dormouse.gap")
	check(t, api.DeleteSubscription(client.Confirm(ctx, subscriptions.DiscardMessages), "a"))
}

func TestSubscriptionGoesWithItsTenant(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(new(receiver))
	defer server.Close()
	c := settings(t.TempDir())
	c.OutboundTargets, c.Shards = "127.0.0.1", 2
	n := start(t, c, app.Options{})
	ask := func(status int, tenant, method, path, body string) {
		t.Helper()
		must[apptest.Reply](t)(n.api.Expect(status, method, path, body, "X-Dormouse-Tenant", tenant))
	}
	ask(201, "management", "POST", "/tenant/tenants", `{"id":"acme"}`)
	ask(201, "acme", "POST", subscriptions.Path, `{"name":"a","kinds":["devices"],"target":{"type":"webhook","url":"`+server.URL+`"}}`)
	ask(404, "management", "GET", subscriptions.Path+"/a", "")
	ask(204, "management", "DELETE", "/tenant/tenants/acme", "")
	for _, class := range []wire.Class{wire.ClassChange, wire.ClassReader, wire.ClassDeadLetter} {
		check(t, n.EachRecord(class, func(key, _ []byte) { t.Errorf("the record %q of class %c is left", key, class) }))
	}
	ask(201, "management", "POST", "/tenant/tenants", `{"id":"acme"}`)
	ask(404, "acme", "GET", subscriptions.Path+"/a", "")
}
