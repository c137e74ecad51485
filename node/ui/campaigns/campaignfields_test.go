package campaigns

import (
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

var berlin = web.LoadZone("Europe/Berlin")

func foldedCampaignFields() (names []string) {
	for _, fold := range campaignFolds {
		names = append(names, strings.Fields(fold.fields)...)
	}
	return names
}

// changesOf returns the request for what was typed into the folded fields.
func changesOf(base rollout.Plan, shown, typed url.Values, zone *time.Location) (platform.Members, error) {
	d := campaignDraft{names: foldedCampaignFields(), shown: shown, typed: typed, zone: zone}
	plan, err := d.edited(base)
	return plan.ChangesFrom(base), err
}

// What people type into the form gives the right plan, or an error at its field.
func TestPlanChanges(t *testing.T) {
	names, base := foldedCampaignFields(), rollout.DefaultPlan()
	base.Firmware, base.Targets.Filter = &rollout.Firmware{Name: "meter", Version: "2", URL: "https://example.com/2.bin"}, "*"
	base.Watch = rollout.Duration(time.Minute)
	shown := planTexts(base, berlin)
	for _, test := range []struct{ field, text, want string }{
		{"soak", " 24h ", `{}`},
		{"waves", "10 %\r\n50 %\r\n100 %\r\n", `{}`},
		{"soak", "", `{}`},
		{"watch", "", `{"watch":"1h"}`},
		{"soak", "24", "soak: "},
		{"limits.running", "10\u202f000", `{"limits":{"running":10000}}`},
		{"limits.running", "1.000", "limits.running: “1.000” is not a whole number"},
		{"limits.running", "0", "limits.running: Must be from 1 to"},
		{"canary.devices", "0", `{"canary":{"devices":0}}`},
		{"stop.percent", "2.5%", `{"stop":{"percent":2.5}}`},
		{"stop.percent", "2,5", "stop.percent: “2,5” is not a valid percentage"},
		{"stop.percent", "NaN", "stop.percent: “NaN” is not a valid percentage"},
		{"waves", "group:Kiel, then wait for a person\n\n50", `{"waves":[{"filter":"group:Kiel","gate":"manual"},{"percent":50}]}`},
		{"waves", "10, 50, 100", "waves: “10, 50, 100” is not a valid percentage"},
		{"waves", "up to 10 %", "waves: “up to 10 %” is not a valid percentage"},
		{"waves", "50 %\n10 %", "waves: 10 must be greater than"},
		{"window.zone", "UTC", `{}`},
		{"window.from", "01:00", "window.to: "},
		{"end", "2027-07-01T12:00", `{"end":"2027-07-01T12:00:00+02:00"}`},
		{"end", "2027-03-28T02:30", "end: “2027-03-28T02:30” is not a valid time in the time zone Europe/Berlin"},
	} {
		typed := maps.Clone(shown)
		typed.Set(test.field, test.text)
		body, err := changesOf(base, shown, typed, berlin)
		got := words.EncodeJSON(body)
		if err == nil {
			_, err = base.Changed([]byte(got), false)
		}
		if err != nil {
			rejected := web.FirstFieldError(web.AsError(err))
			got = web.MatchField(names, rejected.Field) + ": " + words.FailureSentence(rejected.Reason)
		}
		if !strings.HasPrefix(got, test.want) {
			t.Errorf("%s = %q gives %s (%v), want %s", test.field, test.text, got, err, test.want)
		}
	}
}

// The texts that the form shows for a plan give that plan again.
func TestPlanTextsAreReadBack(t *testing.T) {
	const change = `"operationPrototype":{"c8y_Command":{"text":"read /3"}},"targets":{"filter":"*"}`
	plain, _ := rollout.ParsePlan([]byte(`{` + change + `}`))
	want, err := rollout.ParsePlan([]byte(`{` + change + `,"canary":{"devices":7,"gate":"auto"},"soak":"2d","watch":"90s","silentAfter":"5m","failAfter":"3h","retries":0,
		"waves":[{"filter":"group:\"Kiel Nord\" hw:A,B","gate":"manual"},{"percent":12.5}],"stop":{"percent":0.5,"least":9},
		"limits":{"startsPerMinute":1000000,"running":2,"perCell":0,"bytesPerSecond":5000000000,"unheard":4},
		"window":{"from":"23:00","to":"04:00","zone":"Asia/Tokyo","covers":"all"},"start":"2027-03-01T10:00:00Z","end":"2027-07-01T10:00:00Z"}`))
	if err != nil {
		t.Fatal(err)
	}
	body, err := changesOf(plain, planTexts(plain, time.UTC), planTexts(want, time.UTC), time.UTC)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := plain.Changed([]byte(words.EncodeJSON(body)), false); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v, %v\nwant %+v", got, err, want)
	}
}

func FuzzParseWaves(f *testing.F) {
	f.Add("group:Kiel, then wait for a person\n2.5 %\n100")
	f.Fuzz(func(t *testing.T, text string) {
		waves, err := parseWaves(text)
		if err != nil {
			return
		}
		if again, err := parseWaves(formatWaves(waves)); err != nil || !slices.Equal(again, waves) {
			t.Errorf("%q gives %v, and then %v, %v", text, waves, again, err)
		}
	})
}
