package cli

import (
	"context"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"dormouse/internal/util/cmdtree"
	"dormouse/node/admin"
	"dormouse/node/api/access/accesstest"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/subscriptions/subscriptionstest"
	"dormouse/node/service/fleet/fleettest"
)

func TestSubscriptions(t *testing.T) {
	node := subscriptionstest.New(t, nil, feed.Retention{})
	node.Answer(func(_ context.Context, to subscriptionstest.Opened, batch []feed.Message) (int, error) {
		if to.Headers["Authorization"] != "Bearer word" {
			return 0, fmt.Errorf("401 at %s", to.URL)
		}
		return len(batch), nil
	})
	server := httptest.NewServer(admin.NewHandler(admin.Options{
		Access: accesstest.Everybody{}, Backend: fleettest.New(t).Backend, Routes: []admin.RouteSet{admin.SubscriptionRoutes(node.Service)},
	}))
	defer server.Close()
	variables := map[string]string{APIVariable: server.URL, "LOGIN": "Bearer word"}
	for _, c := range []struct {
		args, in string
		status   int
		out      string // parts of it, between bars
		told     string
	}{
		{"add a https://example.com/a --kinds alarms,events --rate-limit 5 --set batch=10", "", Done, "whsec_", "will not be shown again"},
		{"add a https://example.com/a --kinds alarms", "", Failed, "", "already"},
		{"add b https://example.com/b", "", Usage, "", "--kinds"},
		{"add b example.com --kinds alarms", "", Usage, "", "scheme"},
		{"add b https://example.com/b --kinds alarms --set password=word", "", Usage, "", "--set-file or --set-env"},
		{"add b https://example.com/b --kinds alarms --set bach=1", "", Usage, "", "is not a valid target option"},
		{"add b https://example.com/b --kinds alarms --set batch=many", "", Usage, "", "batch must be"},
		{"add b https://example.com/b --kinds alarms --set-env secret=UNSET", "", Usage, "", "is empty or not set"},
		{"add b https://example.com/b --kinds alarms --secret-file -", "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw\n", Done, "", "is added"},
		{"test a", "", Failed, "", "401 at https://example.com/a"},
		{"test new https://example.com/new --set-file headers.Authorization=-", "Bearer word\n", Done, "", "acknowledged"},
		{"change a", "", Usage, "", "no change was specified"},
		{"change a https://example.org", "", Failed, "", "must be entered again"},
		{"change a --set-env headers.Authorization=LOGIN --filter has(text)", "", Done, "", "is changed"},
		{"test a", "", Done, "", "acknowledged"},
		{"change a --set headers.X-B=", "", Usage, "", "all headers are stored together"},
		{"change a --set headers= --set-file headers.Authorization=-", "\ufeffBearer word\r\n", Done, "", "is changed"},
		{"test a", "", Done, "", "acknowledged"},
		{"change a --set batch=1 --set batch=2", "", Usage, "", "batch is set more than once"},
		{"change a --set-file previousSecret=-", "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw\n", Done, "", ""},
		{"show a", "", Done, "secret, previousSecret, headers", ""},
		{"change a --set previousSecret=", "", Done, "", "is changed"},
		{"change a --set secret=", "", Done, "whsec_", "will not be shown again"},
		{"pause a", "", Done, "", "is paused"},
		{"show a", "", Done, "events,alarms|has(text)|batch=10|secret, headers|5 messages per second|has paused it", ""},
		{"change a --set headers= --set batch=", "", Done, "", ""},
		{"show a --json", "", Done, `"url":"https://example.com/a"},"secrets":["secret"]`, ""},
		{"rewind a now", "", Done, "", "is at"},
		{"rewind a soon", "", Usage, "", "not a valid time"},
		{"resume a", "", Done, "", "is resumed"},
		{"list", "", Done, "STATE|a     active  0s|https://example.com/b", ""},
		{"dead-letters a", "", Done, "WHY", ""},
		{"dead-letters a --delete", "", Done, "", "cleared of all dead letters"},
		{"remove a", "", Done, "", "is removed"},
		{"show a", "", Failed, "", `The subscription "a" does not exist`},
	} {
		var out, told strings.Builder
		status := cmdtree.Run(cmdtree.System{In: strings.NewReader(c.in), Out: &out, Err: &told, Getenv: func(name string) string { return variables[name] }},
			"subscriptions", strings.Fields(c.args))
		if status != c.status || !strings.Contains(told.String(), c.told) {
			t.Errorf("%s: status %d, want %d: %s%s", c.args, status, c.status, out.String(), told.String())
		}
		for part := range strings.SplitSeq(c.out, "|") {
			if !strings.Contains(out.String(), part) {
				t.Errorf("%s: %q is not in\n%s", c.args, part, out.String())
			}
		}
	}
}
