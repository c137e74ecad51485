package campaigns

import (
	"maps"
	"reflect"
	"strings"
	"testing"

	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/web/words"
)

// The form of a draft changes what the user has changed, and leaves the rest as it is.
func TestEditedDraft(t *testing.T) {
	const (
		meter   = `"firmware":{"name":"meter","version":"2","url":"https://example.com/2.bin"}`
		restart = `"operationPrototype":{"c8y_Restart":{}}`
		all     = `,"targets":{"filter":"*"}`
		next    = "name=meter&version=3&url=https://example.com/3.bin"
		meter3  = `"firmware":{"name":"meter","version":"3","url":"https://example.com/3.bin"}`
	)
	for _, test := range []struct{ stored, tab, typed, want string }{
		{meter + all, "", "firmware=" + next, meter3 + all},
		{meter + all + `,"name":"Spring"`, "", "firmware=" + next, meter3 + all + `,"name":"Spring"`},
		{meter + all, "command", "operationPrototype=read /3", `"operationPrototype":{"c8y_Command":{"text":"read /3"}}` + all},
		{`"operationPrototype":{"c8y_Restart":{},"description":"d","ticket":{"n":1}}` + all, "", "operationPrototype=read /3",
			`"operationPrototype":{"c8y_Command":{"text":"read /3"},"description":"d","ticket":{"n":1}}` + all},
		{restart + all, "", "note=Now", restart + all + `,"note":"Now"`},
		{`"profile":{"name":"a","revision":3}` + all, "", "profile.keep=report", `"profile":{"name":"a","revision":3,"keep":"report"}` + all},
		{`"profile":{"name":"a","revision":3,"keep":true}` + all, "", "profile.name=b", `"profile":{"name":"b","keep":true}` + all},
		{meter + `,"targets":{"filter":"a","dynamic":true,"every":"1h"}`, "", "targets.filter=b", meter + `,"targets":{"filter":"b","dynamic":true,"every":"1h"}`},
		{meter + `,"targets":{"filter":"a","dynamic":true}`, "", "targets.dynamic=", meter + `,"targets":{"filter":"a"}`},
		{meter + `,"targets":{"filter":"a"}`, "", "targets.filter=", meter + all},
		{meter + `,"targets":{"groupId":"4097"}`, "", "targets.dynamic=true", meter + `,"targets":{"groupId":"4097","dynamic":true}`},
		{meter + `,"targets":{"deviceIds":["4097"]}`, "", "soak=1h", meter + `,"targets":{"deviceIds":["4097"]},"soak":"1h"`},
		{meter + `,"targets":{"failedParentId":1}`, "", "targets.filter=b", meter + `,"targets":{"filter":"b"}`},
	} {
		stored, want := mustParsePlan(t, test.stored), mustParsePlan(t, test.want)
		d := &campaignDraft{stored: &rollout.Campaign{Plan: stored}, tab: chooseCampaignKind(test.tab, &stored), zone: berlin}
		d.chooseFields()
		d.shown = planTexts(stored, berlin)
		d.typed = maps.Clone(d.shown)
		field, text, _ := strings.Cut(test.typed, "=")
		d.typed.Set(field, text)
		body, err := d.body()
		if err != nil {
			t.Fatalf("%s: %v", test.typed, err)
		}
		if got, err := stored.Changed([]byte(words.EncodeJSON(body)), false); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s sends %s: %v\ngot  %+v\nwant %+v", test.typed, words.EncodeJSON(body), err, got, want)
		}
	}
}

func mustParsePlan(t *testing.T, members string) rollout.Plan {
	t.Helper()
	p, err := rollout.ParsePlan([]byte("{" + members + "}"))
	if err != nil {
		t.Fatalf("%s: %v", members, err)
	}
	return p
}
