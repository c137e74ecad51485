package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"

	"dormouse/node/service/campaigns/rollout"
)

// runCampaigns runs `dormouse campaigns` against a server that answers each request with one campaign.
// The words have | between them. sent is the last request that changes something.
func runCampaigns(t *testing.T, answer, in, words string) (status int, said, sent string) {
	requests := make(chan string, 10)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); r.Method != http.MethodGet {
			requests <- r.Method + " " + strings.TrimPrefix(r.URL.Path, rollout.Path) + " " + string(body)
		}
		_, _ = io.WriteString(w, answer)
	}))
	defer server.Close()
	var out strings.Builder
	status = Run("campaigns", strings.Split(words, "|"), System{In: strings.NewReader(in), Out: &out, Err: &out, Getenv: func(name string) string {
		return map[string]string{APIVariable: server.URL}[name]
	}})
	for len(requests) > 0 {
		sent = <-requests
	}
	return status, out.String(), sent
}

func TestCampaignFlagsAndFilesBecomeRequests(t *testing.T) {
	t.Parallel()
	const answer = `{"id":1,"state":"RUNNING","nextWave":2,"waitsForPerson":true,"window":{"from":"01:00","to":"04:00","zone":"Asia/Tokyo","covers":"all"}}`
	for _, c := range []struct{ in, words, sent string }{
		{"", "create|--firmware|meter|--version|4.10|--filter|*|--canary|010|--waves|10%, 100|--dynamic|--window|23:00–04:00|--zone|+02:00",
			`POST  {"canary":{"devices":10},"firmware":{"name":"meter","version":"4.10"},"targets":{"filter":"*","dynamic":true},` +
				`"waves":[{"percent":10},{"percent":100}],"window":{"from":"23:00","to":"04:00","zone":"+02:00","covers":""}}`},
		{"", "create|--command|read /3|--command|read /4|--filter|a|--dry-run|--start",
			`POST /preview {"operationPrototype":{"c8y_Command":{"text":"read /3\nread /4"}},"targets":{"filter":"a","dynamic":false}}`},
		{"", "create|--profile|b|--keep|report|--filter|a", `POST  {"profile":{"name":"b","keep":"report"},"targets":{"filter":"a","dynamic":false}}`},
		{"\ufefffirmware:\r\n  version: 4.10\r\nlimits: {running: 1, perCell: 2}\r\n", "create|-|--running|3",
			`POST  {"firmware":{"version":"4.10"},"limits":{"perCell":2,"running":3}}`},
		{`{"targets":{"groupId":18446744073709551615}}`, "create|-", `POST  {"targets":{"groupId":"18446744073709551615","dynamic":false}}`},
		{"limits: {running: 1, perCell: 2}", "create|-|--running|500", `POST  {"limits":{"perCell":2}}`},
		{"firmware: {version: 2}\ntargets: {groupId: 7, dynamic: true, every: 1h}", "create|-|--command|read /3|--filter|a",
			`POST  {"operationPrototype":{"c8y_Command":{"text":"read /3"}},"targets":{"filter":"a","dynamic":true,"every":"1h"}}`},
		{"operationPrototype: {c8y_Restart: {}, description: d}", "create|-|--command|read /3",
			`POST  {"operationPrototype":{"c8y_Command":{"text":"read /3"},"description":"d"}}`},
		{"operationPrototype: {c8y_Restart: {}}", "create|-|--profile|b", `POST  {"profile":{"name":"b","keep":false}}`},
		{"profile: {name: a, revision: 3, keep: true}", "create|-|--profile|b", `POST  {"profile":{"name":"b","keep":true}}`},
		{"profile: {name: a}", "create|-|--version|2", `POST  {"firmware":{"version":"2"}}`},
		{"name: a", "create|-|--start", `POST /1/start {}`},
		{"", "set|1|--window|02:00-03:00", `PUT /1 {"window":{"from":"02:00","to":"03:00","zone":"Asia/Tokyo","covers":"all"}}`},
		{"", "set|1|--window|off|--stop-percent|2.5", `PUT /1 {"stop":{"percent":2.5},"window":null}`},
		{"", "resume|1", `POST /1/resume {}`},
		{"", "resume|1|--rerun-operations", `POST /1/resume {"rerunOperations":true}`},
		{"", "pause|1|--reason|too slow", `POST /1/pause {"reason":"too slow"}`},
		{"", "next|1", `POST /1/next {"wave":2}`},
		{"", "next|1|3", `POST /1/next {"wave":3}`},
		{"", "exclude|1|--filter|hw:C", `POST /1/exclude {"filter":"hw:C"}`},
	} {
		if status, said, sent := runCampaigns(t, answer, c.in, c.words); status != Done || sent != c.sent {
			t.Errorf("%s: status %d, sent\n%s, want\n%s\n%s", c.words, status, sent, c.sent, said)
		}
	}
}

func TestCampaignCommandsRefuseBeforeTheySend(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		in, words string
		status    int
		says      string
	}{
		{"", "create|--filter|*", Usage, "one of --firmware"},
		{"", "create|--profile|a", Usage, "one of --filter"},
		{"", "create|--profile|a|--filter|a|--filter|b", Usage, "only once"},
		{"", "create|--profile|a|--filter|a|--requires| ", Usage, "must not be empty"},
		{"", "create|--profile|a|--filter|a|--group|", Usage, "must not be empty"},
		{"", "create|--profile|a|--filter|a|--start|2100-01-01", Failed, "cannot read the input file"},
		{"", "create|--waves|10,group:Kiel", Usage, "use a plan file"},
		{"", "create|--soak|24", Usage, "not a valid duration"},
		{"sook: 1h", "create|-", Failed, "sook"},
		{"", "create|--running|1.000", Usage, "must be a whole number"},
		{"", "create|--stop-percent|NaN", Usage, "not a percentage"},
		{"soak: 1h\nsoak: 2h", "create|-", Failed, `line 2: duplicate key "soak"`},
		{"", "set|1", Usage, "no change was specified"},
		{"", "set|1|--window|off|--zone|UTC", Usage, "sets the same field"},
		{"", "set|1|--canary|3", Usage, "set does not accept --canary"},
		{"", "stop|1|--dry-run", Usage, "stop does not accept --dry-run"},
		{"", "next|1", Failed, "dormouse campaigns next 1 2"},
		{"", "exclude|1", Usage, "specify the devices to exclude"},
		{"", "exclude|1|a|--filter|b", Usage, "specify the devices to exclude"},
		{"", "devices|1|--cause|", Usage, "must not be empty"},
		{"", "show|first", Usage, "not a valid campaign ID"},
		{"", "show|1|--wait|10", Usage, "not a valid duration"},
	} {
		if status, said, sent := runCampaigns(t, `{"id":1,"state":"RUNNING","nextWave":2}`, c.in, c.words); status != c.status || sent != "" || !strings.Contains(said, c.says) {
			t.Errorf("%s: status %d, sent %q, want %d and %q:\n%s", c.words, status, sent, c.status, c.says, said)
		}
	}
}

func TestExitStatusTellsHowTheWaitEnded(t *testing.T) {
	t.Parallel()
	for answer, want := range map[string]int{
		`{"state":"ENDED","outcome":"completed","counts":{"skipped":1}}`: Done,
		`{"state":"ENDED","outcome":"completed","counts":{"failed":1}}`:  Failed,
		`{"state":"ENDED","outcome":"stopped"}`:                          Failed,
		`{"state":"RUNNING"}`:                                            Waits,
		`{"state":"STOPPING","outcome":"stopped"}`:                       Waits,
		`{"state":"PAUSED"}`:                                             statusPaused,
		`{"state":"RUNNING","waitsForPerson":true}`:                      statusWaitsForPerson,
		`{"state":"DRAFT"}`:                                              statusWaitsForPerson,
	} {
		for words, want := range map[string]int{"show|1": Done, "show|1|--wait|1ms": want, "show|--wait=1ms|1|--json": want} {
			if status, said, _ := runCampaigns(t, answer, "", words); status != want {
				t.Errorf("%s for %s: status %d, want %d\n%s", words, answer, status, want, said)
			}
		}
	}
}

func TestStartOfACampaignWarnsOfItsCommand(t *testing.T) {
	t.Parallel()
	for _, words := range []string{"start|1", "retry|1|--start"} {
		if _, said, _ := runCampaigns(t, `{"id":1,"state":"DRAFT","operationPrototype":{"c8y_Restart":{}}}`, "", words); !strings.Contains(said, "is Reboot") {
			t.Errorf("%s says:\n%s", words, said)
		}
	}
}

func TestGroupAndDeviceFlagsReplaceTheTargetsOfAFile(t *testing.T) {
	t.Parallel()
	file := rollout.Plan{Targets: rollout.Targets{Filter: "a", Dynamic: true, Every: 5}}
	for flags, want := range map[*planFlags]rollout.Targets{
		{selected: selection{group: "North"}}: {Dynamic: true, Every: 5}, {selected: selection{devices: []string{"m"}}}: {},
	} {
		got, err := flags.appliedTo(file)
		if err != nil || !reflect.DeepEqual(got.Targets, want) {
			t.Errorf("got %+v, %v; want %+v", got.Targets, err, want)
		}
	}
}
