package campaigns

import (
	"encoding/json"
	"math"
	"reflect"
	"strings"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

func goldenTally() rollout.Tally {
	return rollout.Tally{
		Waves: []rollout.WaveTally{{
			Of:       [campaign.States]int64{1, 2, 3, 4, 5, 6, 7, 8, 9},
			Unjoined: 1, Absent: 2, Already: 3, Watched: 4, Passed: 5, Slots: 6, Told: 13, Aside: 14, SilentAside: 7, Bad: 8, Network: 9, Unheard: 10, UnheardBad: 11, HeardBad: 12,
		}},
		Bad: map[campaign.Cause]int64{campaign.Silence: 4}, TakenOut: map[campaign.Cause]int64{campaign.Unfit: 7}, Cells: map[string]int64{"c": 1},
	}
}

const goldenTallyJSON = `{"waves":[{"of":[1,2,3,4,5,6,7,8,9],"unjoined":1,"absent":2,"already":3,"watched":4,"passed":5,"slots":6,"told":13,"aside":14,"silentAside":7,` +
	`"bad":8,"network":9,"unheard":10,"unheardBad":11,"heardBad":12}],"bad":{"silent":4},"takenOut":{"unfit":7},"cells":{"c":1}}`

// The bytes are those of docs/formats/campaigns.md.
func TestCampaignRecordIsGolden(t *testing.T) {
	plan, err := rollout.ParsePlan([]byte(`{"name":"n","firmware":{"name":"m","version":"2"},"targets":{"filter":"fw:<2"},"waves":[{"percent":100}]}`))
	if err != nil {
		t.Fatal(err)
	}
	plan.Stop.Early = false
	at := time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)
	j := &Job{ID: 7, Created: at, Creator: "t/u", Prototype: []byte(`{"c8y_Firmware":{"version":"2"}}`), Shards: []ids.Shard{3}, Alarmed: at, Campaign: &rollout.Course{
		Plan: plan, State: rollout.Paused, Revision: 4, Started: at, Selected: true, Opened: []time.Time{at},
		Pause: &rollout.Pause{Kind: rollout.ByPerson, By: "t/u", Time: at, Reason: "r"}, Held: "h",
		Pins: map[string]search.Groups{"-group:V*": {"v*": {5, 6}}}, GroupNames: map[ids.Object]string{5: "V1", 6: "W"},
		Exclusions: []string{"hw:B"}, Sweeps: []rollout.Sweep{{Kind: rollout.SweepExclude, Filter: "hw:B"}}, Tally: goldenTally(),
		Shared: map[campaign.Cause]*rollout.Shared{campaign.Silence: {Word: "hw", Value: "B", Filter: "hw:B", Count: 3, Of: 4}},
	}}
	const record = "\x02\x00" + `{"id":7,"created":"2026-11-01T12:00:00Z","creator":"t/u","selection":{"filter":"fw:<2"},"start":"2026-11-01T12:00:00Z","ramp":1,` +
		`"prototype":{"c8y_Firmware":{"version":"2"}},"note":"n","selected":true,"shards":[3],"due":"2026-11-01T12:00:00Z",` +
		`"counts":{"of":[1,2,7,5,6,15,9],"reasons":{"The device has been silent since the change":4}},` +
		`"campaign":{"plan":{"name":"n","firmware":{"name":"m","version":"2"},"targets":{"filter":"fw:<2","dynamic":false},"canary":{"gate":"manual"},"waves":[{"percent":100}],` +
		`"soak":"24h","watch":"1h","silentAfter":"30m","failAfter":"24h","retries":2,"retryAfter":["1h","12h"],"stop":{"percent":5,"least":3,"early":false},` +
		`"limits":{"startsPerMinute":60,"running":500,"perCell":5,"bytesPerSecond":0,"unheard":50}},` +
		`"state":"PAUSED","revision":4,"started":"2026-11-01T12:00:00Z","selected":true,"opened":["2026-11-01T12:00:00Z"],` +
		`"pause":{"kind":"person","by":"t/u","time":"2026-11-01T12:00:00Z","wave":0,"reason":"r"},"held":"h",` +
		`"exclusions":["hw:B"],"pins":{"-group:V*":{"v*":[5,6]}},"groupNames":{"5":"V1","6":"W"},` +
		`"sweeps":[{"kind":"exclude","filter":"hw:B"}],"tally":` + goldenTallyJSON + `,` +
		`"shared":{"silent":{"word":"hw","value":"B","filter":"hw:B","count":3,"of":4}}},"alarmed":"2026-11-01T12:00:00Z"}` + "\n"
	if got, err := j.Record(); err != nil || string(got) != record {
		t.Errorf("%s, %v", got, err)
	}
	if got, err := ParseJob([]byte(record)); err != nil || !reflect.DeepEqual(got, j) {
		t.Errorf("%+v, %v", got, err)
	}
	if got, err := ParseJob([]byte(strings.Replace(record, `,"early":false`, "", 1))); err != nil || !reflect.DeepEqual(got, j) {
		t.Errorf("as release 0.6.0 stores it: %+v, %v", got, err)
	}
	if _, err := ParseJob([]byte("\x01" + record[1:])); err == nil {
		t.Error("a campaign is read with the version of a plain job")
	}

	const hardware = `{"word":"hw","value":"B","filter":"hw:B","count":3,"of":4}`
	early := strings.NewReplacer(`"early":false`, `"early":true`, `"reason":"r"}`, `"reason":"r","shared":`+hardware+`}`,
		`},"alarmed"`, `,"failingHardware":`+hardware+`},"alarmed"`).Replace(record)
	c := j.Campaign
	c.Plan.Stop.Early, c.FailingHardware, c.Pause.Shared = true, c.Shared[campaign.Silence], c.Shared[campaign.Silence]
	if got, err := j.Record(); err != nil || string(got) != early {
		t.Errorf("with the early stop: %s, %v", got, err)
	}
	if got, err := ParseJob([]byte(early)); err != nil || !reflect.DeepEqual(got, j) {
		t.Errorf("with the early stop: %+v, %v", got, err)
	}
}

// The JSON is that of docs/formats/calls.md.
func TestCampaignCallsAreGolden(t *testing.T) {
	to, grants, traits := AddressTo(3, 7), []rollout.Grant{{Device: 5, Number: 1<<60 + 1}}, rollout.Traits{Hardware: "B"}
	ask := campaign.PermitRequest{Device: 5, Start: true, Slot: true, Install: true, Place: true, Bytes: 9, Listens: 2}
	target := rollout.Target{Device: 5, Wave: 1, Traits: traits, SetAside: true, Excluded: true, Progress: campaign.Progress{
		State: campaign.Failed, Flags: campaign.Told, Attempt: 1, Operation: 9, Permit: 2, Cell: "c", Cause: campaign.Alarm, Reason: "r",
	}}
	for _, row := range []struct {
		value any
		want  string
	}{
		{
			courseChange{Address: to, Action: startCampaign, By: "t/u", Text: "r", Wave: 2, Prototype: []byte("{}"), Revision: 4},
			`{"shard":3,"job":7,"action":"start","by":"t/u","text":"r","wave":2,"prototype":{},"revision":4}`,
		},
		{recountArgs{to, time.Second}, `{"shard":3,"job":7,"age":1000000000}`},
		{
			permitArgs{to, []rollout.Request{{PermitRequest: ask, Cell: "c", Closed: 3}}},
			`{"shard":3,"job":7,"requests":[{"device":5,"start":true,"slot":true,"install":true,"place":true,"bytes":9,"listens":2,"cell":"c","closed":3}]}`,
		},
		{
			[]campaign.Permit{{Granted: true, Number: 2, Cell: "c"}, {Dismissal: &stopDismissal}, {Wait: 3, Why: "w"}},
			`[{"granted":true,"number":2,"cell":"c"},{"dismissal":{"state":7,"cause":"stopped"}},{"wait":3,"why":"w"}]`,
		},
		{selectArgs{to, 4, math.MaxUint64, []ids.Object{5}}, `{"shard":3,"job":7,"after":4,"upTo":18446744073709551615,"devices":[5]}`},
		{selected{1, []rollout.Facts{{ID: 5, Traits: traits, LwM2M: true}}}, `{"fit":1,"candidates":[{"id":5,"hw":"B","lwm2m":true}]}`},
		{joinArgs{to, 2, 5}, `{"shard":3,"job":7,"wave":2,"after":5}`},
		{censusArgs{to, grants}, `{"shard":3,"job":7,"grants":[{"device":5,"number":1152921504606846977}]}`},
		{census{goldenTally(), grants}, `{"tally":` + goldenTallyJSON + `,"used":[{"device":5,"number":1152921504606846977}]}`},
		{
			traitSample{[]badDevice{{campaign.Alarm, traits}}, []rollout.Traits{traits}, []rollout.Traits{traits}},
			`{"bad":[{"cause":"alarm","traits":{"hw":"B"}}],"succeeded":[{"hw":"B"}],"untried":[{"hw":"B"}]}`,
		},
		{
			participantsArgs{to, rollout.DeviceFilter{States: []campaign.State{campaign.Failed}, Wave: new(0), Cause: campaign.Alarm}, []byte{1}, 9},
			`{"shard":3,"job":7,"filter":{"states":"BQ==","wave":0,"cause":"alarm"},"after":"AQ==","limit":9}`,
		},
		{
			listedTarget{target, []byte{1}},
			`{"device":5,"wave":1,"traits":{"hw":"B"},"setAside":true,"excluded":true,` +
				`"state":5,"flags":2,"attempt":1,"operation":9,"permit":2,"cell":"c","cause":"alarm","reason":"r","place":"AQ=="}`,
		},
		{sweepArgs{to, rollout.Sweep{Kind: rollout.SweepExclude, Filter: "hw:B"}, 5}, `{"shard":3,"job":7,"kind":"exclude","filter":"hw:B","after":5}`},
	} {
		if got, err := owner.Encode(nil, row.value); err != nil || string(got) != row.want+"\n" {
			t.Errorf("%s, %v; want %s", got, err, row.want)
		}
		read := reflect.New(reflect.TypeOf(row.value))
		if err := json.Unmarshal([]byte(row.want), read.Interface()); err != nil || !reflect.DeepEqual(read.Elem().Interface(), row.value) {
			t.Errorf("%s is read as %+v, %v", row.want, read.Elem(), err)
		}
	}
}
