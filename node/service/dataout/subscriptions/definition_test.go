package subscriptions

import (
	"encoding/json"
	"strings"
	"testing"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/target"
)

func TestAuditHidesThePathOfAWebhook(t *testing.T) {
	r := record{Target: target.Config{Type: "webhook", URL: "https://example.com/services/hunter?sig=2"}}
	if view, _ := json.Marshal(r.auditView()); !strings.Contains(string(view), `"https://example.com/…"`) {
		t.Errorf("%s", view)
	}
}

func TestFilterPassesOrIsRefused(t *testing.T) {
	alarm := feed.Message{Kind: changelog.Alarms, Device: 7, Data: []byte(`{"source":{"id":"7"},"severity":"CRITICAL","status":"ACTIVE"}`)}
	for text, good := range map[string]bool{
		"severity eq 'CRITICAL'": true, "source.id eq 7": true, "source.id eq '7'": true, "status eq 'ACT*'": true,
		"severity eq 'critical'": false, "status eq 'active'": false,
	} {
		f, _ := feed.ParseFilter(text)
		for _, kinds := range []changelog.Kinds{changelog.Alarms, changelog.Alarms | changelog.Events} {
			if err := f.CheckFor(kinds); (err == nil) != good || f.Passes(&alarm) != good {
				t.Errorf("%s for %s: %v, passes: %t", text, kinds, err, f.Passes(&alarm))
			}
		}
	}
}

func TestAStoredFilterIsCheckedOnlyWhenItChanges(t *testing.T) {
	by := &access.Principal{Permissions: access.AllPermissions}
	for filter, taken := range map[string]bool{"Severity eq 'MAJOR'": true, "Severity eq 'MINOR'": false} {
		d := definition{}
		d.Record = record{Kinds: changelog.Alarms, Filter: "Severity eq 'MAJOR'", Target: target.Config{Type: "webhook", URL: "https://example.com"}}
		if _, err := (&shared{env: new(endpoint.Env)}).applyChange(nil, by, &d, &Change{Kinds: []string{"alarms"}, Filter: &filter}); (err == nil) != taken {
			t.Errorf("%s: %v", filter, err)
		}
	}
}
