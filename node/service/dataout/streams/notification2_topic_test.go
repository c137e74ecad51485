package streams

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/groups"
)

func TestFramesOfATopic(t *testing.T) {
	const (
		data, tenant, own, above = `{"a":1,"b":2,"id":"9","type":"it's"}`, `"context":"tenant"`, `"context":"mo","source":{"id":"1"}`, `"context":"mo","source":{"id":"3"}`
		created, updated         = changelog.Created, changelog.Updated
	)
	parents := func(o ids.Object) ([]groups.Link, error) { // 1 is below 2, and 2 below 3, which closes a circle
		return []groups.Link{{Relation: platform.AssetParents, Other: o%3 + 1}}, nil
	}
	for _, c := range []struct {
		subscriptions []string
		kind          changelog.Kinds
		action        changelog.Action
		want          string
	}{
		{[]string{tenant}, changelog.Devices, created, "/acme/managedobjects/1\nCREATE\n\n" + data},
		{[]string{tenant}, changelog.Devices, updated, ""},
		{[]string{tenant}, changelog.Measurements, created, ""},
		{[]string{own}, changelog.Devices, updated, "/acme/managedobjects/1\nUPDATE\n\n" + data},
		{[]string{above}, changelog.Events, created, ""},
		{[]string{above + `,"subscriptionFilter":{"apis":["eventsWithChildren"]}`}, changelog.Events, created, "/acme/events/1\nCREATE\n\n" + data},
		{[]string{own + `,"subscriptionFilter":{"typeFilter":"it"}`}, changelog.Events, created, ""},
		{[]string{own + `,"subscriptionFilter":{"typeFilter":"'x' or 'it''s'"},"fragmentsToCopy":["b"]`}, changelog.Events, created, "/acme/events/1\nCREATE\n\n" + `{"b":2,"id":"9","type":"it's"}`},
		{[]string{own + `,"fragmentsToCopy":["b"]`, tenant}, changelog.Events, created, "/acme/events/1\nCREATE\n\n" + data},
	} {
		var all topic
		for _, members := range c.subscriptions {
			s := NotificationSubscription{Name: "s"}
			jsonErr := json.Unmarshal([]byte("{"+members+"}"), &s)
			r, err := s.compile()
			if jsonErr != nil || err != nil {
				t.Fatal(jsonErr, err)
			}
			all.add(r)
		}
		m := feed.Message{ID: "id", Tenant: "acme", Kind: c.kind, Action: c.action, Device: 1, Parents: []ids.Object{2}, Data: []byte(data)}
		frame, err := all.frameFor(&m, &Ancestry{Parents: parents})
		if got := strings.TrimPrefix(string(frame), "id\n"); err != nil || got != c.want {
			t.Errorf("%v, %v: %q, %v", c.subscriptions, c.kind, got, err)
		}
	}
}

func TestNamesThatMatchNothingAreRefused(t *testing.T) {
	for text, good := range map[string]bool{"c8y_Door": true, "'a,b' or 'c'": true, "*": false, "c8y_*": false, "'c8y_*'": false, "a,b": false} {
		if err := CheckNotificationSubscription(&NotificationSubscription{Name: "s", Context: ContextTenant, Filter: NotificationFilter{TypeFilter: text}}); (err == nil) != good {
			t.Errorf("typeFilter %s: %v", text, err)
		}
	}
	for name, good := range map[string]bool{"c8y_Temperature": true, "c8y_Temperature.T": false, "*": false, "a,b": false, "": false} {
		if err := CheckNotificationSubscription(&NotificationSubscription{Name: "s", Context: ContextTenant, FragmentsToCopy: []string{name}}); (err == nil) != good {
			t.Errorf("fragmentsToCopy %q: %v", name, err)
		}
	}
}

// The types of a filter, quoted again, are read as the same types.
func FuzzTypeFilter(f *testing.F) {
	for _, seed := range []string{"a", "'a' OR 'b c'", "'it''s'", "'a' or", "''", "a or b"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		types, _ := parseTypeFilter(text)
		var quoted []string
		for _, typ := range types {
			quoted = append(quoted, "'"+strings.ReplaceAll(typ, "'", "''")+"'")
		}
		if again, err := parseTypeFilter(strings.Join(quoted, " or ")); err != nil || !slices.Equal(again, types) {
			t.Errorf("%q is read as %q, and then as %q, %v", text, types, again, err)
		}
	})
}
