package formwalk

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
)

// storedSelections has a case for each way in which a form edits a stored selection.
var storedSelections = []struct{ create, path, page, field string }{
	{
		`POST {agent}/reports {"name":"use","type":"consumption","query":"unit=l&series=W.use&kind=total&q=-hw:X","includeUnknown":true,` +
			`"to":["a@example.com"],"paused":true}`, "{agent}/reports/use", "reports/use", "q",
	},
	{
		`POST {agent}/reports {"name":"two","type":"alarms","query":"q=endpoint:meter,spare -hw:X","includeUnknown":true,` +
			`"to":["a@example.com"],"paused":true}`, "{agent}/reports/two", "reports/two", "q",
	},
	{
		`POST {agent}/reports {"name":"town","type":"alarms","query":"severity=MAJOR&group={other_group}","to":["a@example.com"],"paused":true}`,
		"{agent}/reports/town", "reports/town", "q",
	},
	{
		`POST {agent}/alarmRules {"name":"low","path":"/3/0/9","filter":"groupid:{other_group} -hw:X","levels":[{"severity":"MINOR","below":20}]}`,
		"{agent}/alarmRules/low", "alarms/rules/low/edit", "filter",
	},
	{
		`POST {agent}/subscriptions {"name":"plant","kinds":["alarms"],"selection":"-hw:X","includeUnknown":true,` +
			`"target":{"type":"webhook","url":"{receiver}"}}`, "{agent}/subscriptions/plant", "out/plant/edit", "selection",
	},
	{
		`new = POST {agent}/campaigns {"name":"Read","operationPrototype":{"c8y_Command":{"text":"read /3/0/9"}},` +
			`"targets":{"filter":"groupid:{other_group} -hw:X"},"includeUnknown":true}`,
		"{agent}/campaigns/{new}", "firmware/campaigns/{new}/edit", "targets.filter",
	},
	{
		`POST {agent}/schedules {"name":"night","command":"read /3/0/9","filter":"-hw:X","includeUnknown":true,"cron":"30 2 1 1 *"}`,
		"{agent}/schedules/night", "schedules/night", "filter",
	},
	{
		`PUT {agent}/deviceProtocols/3/resources/9 {"customActions":[{"decoder":"flow","filter":"groupid:{other_group} -hw:X"}]}`,
		"{agent}/deviceProtocols/3", "types/3/1.0?r=9", "filter.flow",
	},
}

// selectingMember matches the members of a stored definition that say which devices it selects.
var selectingMember = regexp.MustCompile(`"(?:query|filter|selection|group|includeUnknown)":(?:true|"(?:[^"\\]|\\.)*")`)

func TestFormsThatStoreASelection(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newWorld(t, start(t))
	w.call(t, `group = POST {agent}/groups {"path":"Old Town"}`)
	w.call(t, `other_group = POST {agent}/groups {"path":"Riverside"}`)
	w.call(t, `POST /inventory/managedObjects/{group}/childAssets {"managedObject":{"id":"{id}"}}`)
	w.call(t, `POST {agent}/decoders {"name":"flow","url":"{receiver}"}`)
	must(t, apptest.Eventually(func() error {
		summary := w.user.open(t, w.expand("/ui/choices/selection?q=groupid:{group}")).body
		if !strings.Contains(summary, `"1 device"`) {
			return fmt.Errorf("the group has the summary %s", summary)
		}
		return nil
	}))
	for _, c := range storedSelections {
		t.Run(strings.ReplaceAll(c.page, "/", " "), func(t *testing.T) {
			w.call(t, c.create)
			open := func() *form { return w.user.open(t, "/ui/"+w.expand(c.page)).mustHave(t, "save") }
			stored := func() []string {
				return selectingMember.FindAllString(string(w.expect(t, http.StatusOK, http.MethodGet, w.expand(c.path), "").Body), -1)
			}
			before, shown := stored(), open()
			if len(before) == 0 || shown.visible.Get(c.field) == "" {
				t.Fatalf("the selection is %q, and the form shows %q", before, shown.visible)
			}
			if saved := w.user.submit(t, shown); saved.status >= http.StatusBadRequest {
				t.Fatalf("the untouched form got %v", saved)
			}
			question := w.user.submit(t, open().with(url.Values{c.field: {"Old Town"}}))
			question.expect(t, http.StatusUnprocessableEntity, "Do you mean the group “Old Town”?")
			if now := stored(); !slices.Equal(now, before) {
				t.Fatalf("the untouched form or the question has changed %q to %q", before, now)
			}

			answer := w.user.submit(t, question.mustHave(t, "save"))
			if now := open().visible.Get(c.field); now != `group:"Old Town"` || strings.Contains(answer.body, "matches no device") {
				t.Errorf("the answer %v has stored %q", answer, now)
			}
			w.user.submit(t, open().with(url.Values{c.field: {"nobody"}})).expect(t, http.StatusOK, "“nobody” matches no device")
		})
	}

	// The page that shows the secret of a new subscription also shows the warning.
	webhook := w.user.open(t, "/ui/out/_new?type=webhook").mustHave(t, "save")
	w.user.submit(t, webhook.with(w.values(fields{"name": "idle", "url": "{receiver}", "selection": "nobody"}))).
		expect(t, http.StatusOK, "“nobody” matches no device")
}
