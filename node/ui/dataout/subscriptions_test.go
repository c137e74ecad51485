package dataout

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"testing"

	"dormouse/node/client"
	"dormouse/node/service/dataout/target"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// The forms have each option of each type, and hide exactly the secrets.
func TestTargetFormsAreComplete(t *testing.T) {
	for _, name := range target.Types() {
		form, _ := findTargetForm(name)
		if got, want := slices.Sorted(slices.Values(form.fieldNames())), slices.Sorted(slices.Values(target.Fields(name))); !slices.Equal(got, want) {
			t.Errorf("the form of %s has %v, want %v", name, got, want)
		}
		for _, member := range form.fieldNames() {
			field := form.field(member)
			value, _ := parseField(&field, map[string]string{"": "a", "textarea": "a", "number": "1", "checkbox": "true", "list": "a", "headers": "a: b"}[field.Type])
			text, _ := json.Marshal(map[string]any{member: value})
			var c target.Config
			if err := json.Unmarshal(text, &c); err != nil || field.Label == "" || field.Secret != (len(c.Names()) == 1) {
				t.Errorf("%s of %s: %+v, %v", member, name, field, err)
			}
		}
	}
}

func TestSubscriptionDraftBody(t *testing.T) {
	const stored = `{"kinds":["alarms"],"filter":"a eq\n1","rateLimit":5,"target":{"type":"kafka","url":"kafka://k","user":"u","tls":true,"ca":"A\nB\n","brokers":["b:1","c:2"],"future":1}}`
	const rest = `"ca":"A\nB\n","future":1,`
	for typed, want := range map[string]string{
		"": `{"kinds":["alarms"],"target":{"brokers":["b:1","c:2"],` + rest + `"tls":true,"type":"kafka","url":"kafka://k","user":"u"}}`,
		"brokers=d:3,+e:4&tls=&user=&password=+p+&filter=&rateLimit=": `{"kinds":["alarms"],"filter":"","target":{"brokers":["d:3","e:4"],` +
			rest + `"password":" p ","type":"kafka","url":"kafka://k"},"rateLimit":0}`,
		"rateLimit=1.5": "rateLimit: “1.5” is not a whole number",
	} {
		d := subscriptionDraft{stored: new(client.Subscription)}
		if err := json.Unmarshal([]byte(stored), d.stored); err != nil {
			t.Fatal(err)
		}
		d.form = targetFormOf(d.stored)
		d.typed = d.storedFields()
		changes, _ := url.ParseQuery(typed)
		for name := range d.typed {
			d.typed.Set(name, strings.ReplaceAll(d.typed.Get(name), "\n", "\r\n")) // as browsers send it
			if changes.Has(name) {
				d.typed[name] = changes[name]
			}
		}
		body, err := d.body()
		got := words.EncodeJSON(body)
		if err != nil {
			got = web.AsError(err).Message
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%q: got %s, want %s", typed, got, want)
		}
	}
	for _, text := range []string{"sesame", "A: sesame\n\nA: sesame"} {
		if _, err := parseHeaders(text); err == nil || strings.Contains(err.Error(), "sesame") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestSubscriptionStatusInWords(t *testing.T) {
	var all []client.Subscription
	for _, c := range []struct {
		status client.SubscriptionStatus
		lag    string
		losing bool
	}{
		{client.SubscriptionStatus{State: "active", Lag: .2, HoursLeft: .001}, "Up to date", false},
		{client.SubscriptionStatus{State: "active", UnreachableShards: 3, HoursLeft: 72}, "Not known", false},
		{client.SubscriptionStatus{State: "active", Lag: 840, Trend: "falling", HoursLeft: 71}, "14 min behind, catching up", false},
		{client.SubscriptionStatus{State: "failing", Lag: 840, Trend: "falling", HoursLeft: 71}, "14 min behind", false},
		{client.SubscriptionStatus{State: "failing", Lag: .2, HoursLeft: 72}, "1 s behind", false},
		{client.SubscriptionStatus{State: "paused", Lag: 7200, Trend: "rising", HoursLeft: 1}, "2 h behind, lag increasing", true},
	} {
		all = append(all, client.Subscription{Status: &c.status})
		if p := newSubscriptionPage(&all[len(all)-1], words.Clock{}); p.Lag != c.lag || p.LosingSoon != c.losing || p.Losing {
			t.Errorf("%+v: %q, losing: %v", c.status, p.Lag, p.LosingSoon)
		}
	}
	if p := newSubscriptionPage(&client.Subscription{Status: &client.SubscriptionStatus{State: "paused", Lag: 9}}, words.Clock{}); !p.Losing {
		t.Error("a loss does not show")
	}
	if got := summarizeSubscriptions(all); got != "6 subscriptions, 2 failing, 1 paused, 1 behind, 1 with unknown lag" {
		t.Error(got)
	}
	if got := words.IndentJSON([]byte(`{"b":18446744073709551615,"a":1}`)); got != "{\n  \"b\": 18446744073709551615,\n  \"a\": 1\n}" {
		t.Error(got)
	}
}
