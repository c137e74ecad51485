package admin_test

import (
	"strings"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/core/system"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/dataout/subscriptions/subscriptionstest"
)

const hookSubscription = `{"name":"hook","kinds":["alarms"],"target":{"type":"webhook","url":"https://example.com/hook"}}`

func init() {
	features["SubscriptionRoutes"] = feature{
		declared: admin.SubscriptionRoutes(nil),
		serve: func(t *testing.T, group *system.Group) admin.RouteSet {
			return admin.SubscriptionRoutes(subscriptionstest.New(t, group, feed.Retention{}).Service)
		},
		populate: func(w *world, route string) map[string]string {
			if strings.Contains(route, subscriptions.Path) {
				w.want(201, "POST", subscriptions.Path, hookSubscription)
			}
			return map[string]string{"subscription": "hook"}
		},
	}
	openWhenFull = append(openWhenFull, "PUT /{subscription}", "POST /pause", "POST /resume", "POST /rewind", "POST /{subscription}/test")
}

func TestSubscriptionsRefuseWithTheCause(t *testing.T) {
	w, _ := inhabited(t, subscriptions.Path)
	const one = subscriptions.Path + "/hook"
	for _, c := range []struct {
		status                    int
		method, path, body, cause string
	}{
		{409, "POST", subscriptions.Path, hookSubscription, "already"},
		{422, "POST", subscriptions.Path, `{"name":"a/b"}`, "name:"},
		{422, "POST", subscriptions.Path, `{"name":"a","kinds":["alarms"]}`, "target:"},
		{422, "POST", subscriptions.Path, `{"name":"a","target":{"type":"webhook","url":"https://example.com"}}`, "kinds:"},
		{422, "PUT", one, `{"kinds":["alarm"]}`, "must be one of values"},
		{422, "PUT", one, `{"kinds":[]}`, "kinds:"},
		{422, "PUT", one, `{"kinds":"alarms"}`, "kinds: expected a list, found a string"},
		{422, "PUT", one, `{"filtre":"x"}`, "filtre"},
		{422, "PUT", one, `{"filter":"severity = 1"}`, "filter:"},
		{422, "PUT", one, `{"filter":"kind eq 'alarm'"}`, "must be one of values, measurements"},
		{422, "PUT", one, `{"filter":"action eq 'create'"}`, "must be one of created, deleted, updated"},
		{422, "PUT", one, `{"kinds":null}`, "kinds: must not be null"},
		{422, "PUT", one, `{"target": null }`, "target: must not be null"},
		{422, "PUT", one, `{"paused":null}`, "paused: must not be null"},
		{422, "PUT", one, `{"rateLimit":-1}`, "rateLimit:"},
		{422, "PUT", one, `{"name":"other"}`, "name:"},
		{422, "PUT", one, `{"target":{"type":"webhook","url":"https://example.com/hook","secert":"x"}}`, "secert"},
		{422, "PUT", one, `{"target":{"type":"webhook","url":"https://example.com/hook","secret":12345678}}`, "target.secret: expected a string, found a number"},
		{422, "PUT", one, `{"target":{"type":"webhook","url":"https://example.org/hook"}}`, "target.secret: must be entered again because the server has changed"},
		{422, "POST", one + "/test", `{"target":{"type":"webhook","url":"https://example.org/hook"}}`, "target.secret: must be entered again because the server has changed"},
		{422, "POST", subscriptions.Path + "/new/test", `{"target":{"type":"webhook","url":"https://ann:12345678@example.org"}}`, "must not contain a user name or password"},
		{422, "POST", subscriptions.Path + "/new/test", `{"target":{"type":"webhook","url":"http://127.0.0.1:1"}}`, "--outbound-targets"},
		{404, "POST", subscriptions.Path + "/new/test", `{}`, `subscription \"new\" does not exist`},
		{422, "POST", one + "/rewind", `{}`, "time:"},
		{422, "POST", one + "/rewind", `{"time":"2999-01-01T00:00:00Z"}`, "time:"},
	} {
		if r := w.do(c.method, c.path, c.body); r.status != c.status || !strings.Contains(r.body, c.cause) || strings.Contains(r.body, "12345678") {
			t.Errorf("%s %s %s: %d %s", c.method, c.path, c.body, r.status, r.body)
		}
	}
}

func TestSubscriptionLosesWhatIsNull(t *testing.T) {
	w, _ := inhabited(t, subscriptions.Path)
	const one = subscriptions.Path + "/hook"
	w.want(200, "PUT", one, `{"filter":"has(x)","rateLimit":2}`)
	if got := w.want(200, "PUT", one, `{"filter":null}`).body; strings.Contains(got, "filter") || !strings.Contains(got, `"rateLimit":2`) {
		t.Error(got)
	}
	if got := w.want(200, "PUT", one, `{"rateLimit":null}`).body; strings.Contains(got, "rateLimit") {
		t.Error(got)
	}
}

func TestSubscriptionShowsItsSecretOnce(t *testing.T) {
	w, _ := inhabited(t, "")
	const one = subscriptions.Path + "/hook"
	if made := w.want(201, "POST", subscriptions.Path, hookSubscription).body; !strings.Contains(made, `"secret":"whsec_`) {
		t.Errorf("no secret in %s", made)
	}
	shown := w.want(200, "GET", one, "").body
	later := shown + w.want(200, "PUT", one, shown).body + w.want(200, "GET", subscriptions.Path, "").body +
		w.want(200, "POST", one+"/test", "").body + w.want(200, "POST", one+"/pause", "").body + strings.Join(entries(w), "")
	if strings.Contains(later, "whsec_") || strings.Contains(later, "sealed") || !strings.Contains(shown, `"secrets":["secret"]`) {
		t.Error(later)
	}
}
