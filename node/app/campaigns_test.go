package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/client"
	"dormouse/node/service/campaigns/rollout"
)

// Exit statuses of `dormouse campaigns show --wait`.
const campaignPaused, campaignWaitsForPerson = 4, 5

// hastyPlan waits for nothing but its gate. The flags of a command add the change and the devices.
const hastyPlan = "canary: {devices: 2}\nwaves: []\nsoak: 0s\nwatch: 0s\nlimits: {startsPerMinute: 60000}"

func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in:\n%s", part, text)
		}
	}
}

func TestCampaignFromTheCanaryToItsEnd(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := settings(t.TempDir())
	c.Shards = 2
	n := start(t, c, app.Options{})
	run := typed(t, n)
	create := []string{"campaigns", "create", "-", "--command", "execute /3/0/4"}
	var meters []*apptest.Device
	for i := range 6 {
		meters = append(meters, n.device(t, fmt.Sprint("meter-", i)))
		create = append(create, "--device", meters[i].Name)
	}
	restarts := func() (count int) {
		for _, d := range meters {
			count += len(d.Executed())
		}
		return count
	}
	id, told := run(cli.Done, hastyPlan, append(create, "--start")...)
	wantText(t, id+told, "1\n", "is Reboot", "Campaign 1 is RUNNING")
	out, _ := run(campaignWaitsForPerson, "", "campaigns", "show", "1", "--wait", "2m")
	wantText(t, out, "6 in all, 4 planned, 2 succeeded")
	if got := restarts(); got != 2 {
		t.Errorf("the canary has restarted %d devices", got)
	}

	ask := func(status int, tenant, method, path, body string) string {
		t.Helper()
		return string(must[apptest.Reply](t)(n.api.Expect(status, method, path, body, "X-Dormouse-Tenant", tenant)).Body)
	}
	ask(http.StatusCreated, "management", "POST", "/tenant/tenants", `{"id":"acme"}`)
	wantText(t, ask(http.StatusOK, "acme", "GET", rollout.Path, ""), `"campaigns":[]`)
	for _, request := range []string{"GET ", "GET /devices", "POST /stop", "POST /retry", "DELETE "} {
		method, below, _ := strings.Cut(request, " ")
		ask(http.StatusNotFound, "acme", method, rollout.Path+"/1"+below, "")
	}

	out, _ = run(cli.Done, "", "campaigns", "devices", "1", "planned", "--json")
	var spared client.CampaignDevice
	check(t, json.NewDecoder(strings.NewReader(out)).Decode(&spared))
	run(cli.Done, "", "campaigns", "exclude", "1", spared.Name)
	run(cli.Failed, "", "campaigns", "remove", "1")
	run(cli.Failed, "", "campaigns", "next", "1", "2")
	run(cli.Done, "", "campaigns", "next", "1", "1")
	out, _ = run(cli.Done, "", "campaigns", "show", "1", "--wait", "2m")
	wantText(t, out, "ENDED", "6 in all, 5 succeeded, 1 skipped")
	if got := restarts(); got != 3 {
		t.Errorf("wave 1 has restarted %d devices", got)
	}
	out, _ = run(cli.Done, "", "campaigns", "devices", "1", "--cause", "excluded", "--csv")
	wantText(t, out, "id,name,wave,state,", "\r\n"+spared.ID+","+spared.Name+",1,skipped,")
	run(cli.Done, "", "campaigns", "remove", "1")
	run(cli.Failed, "", "campaigns", "show", "1")
}

func TestCampaignThatPausesItselfReachesAWebhook(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	hook := new(receiver)
	server := httptest.NewServer(hook)
	defer server.Close()
	c := settings(t.TempDir())
	c.OutboundTargets, c.Shards = "127.0.0.1", 2
	n, ctx := start(t, c, app.Options{}), t.Context()
	api := must[*client.Client](t)(client.New(client.Config{URL: n.api.Base, User: "management/admin", Password: apptest.AdminPassword}))
	must[*client.Subscription](t)(api.CreateSubscription(ctx, "a", client.SubscriptionChange{
		Kinds: []string{"alarms"}, Target: map[string]any{"type": "webhook", "url": server.URL},
	}))
	var meters []string
	for i := range 5 {
		meters = append(meters, n.object(t, n.device(t, fmt.Sprint("meter-", i))).ID.String())
	}
	plan := map[string]any{
		"targets": map[string]any{"deviceIds": meters}, "limits": map[string]int{"startsPerMinute": 60000},
		"operationPrototype": json.RawMessage(`{"c8y_Command":{"text":"read /4/0/2"}}`), // no device has it
	}
	draft := must[*client.Campaign](t)(api.CreateCampaign(ctx, plan, "once"))
	if again := must[*client.Campaign](t)(api.CreateCampaign(ctx, plan, "once")); again.ID != draft.ID || again.State != "DRAFT" {
		t.Errorf("the same key has made %+v", again)
	}
	must[*client.Campaign](t)(api.StartCampaign(ctx, draft.ID))
	out, _ := typed(t, n)(campaignPaused, "", "campaigns", "show", "1", "--wait", "2m")
	wantText(t, out, "The campaign was paused automatically", "5 in all, 2 planned, 3 failed", "4.04")
	hook.await(t, "Campaign 1, Command: The campaign was paused automatically")

	failed := 0
	for d, err := range api.CampaignDevices(ctx, draft.ID, client.CampaignDeviceFilter{States: []string{"failed"}, Wave: new(0), Cause: "4.04"}) {
		if failed++; err != nil || !strings.Contains(d.Reason, "4.04") {
			t.Errorf("%+v, %v", d, err)
		}
	}
	must[*client.Campaign](t)(api.StopCampaign(ctx, draft.ID))
	out, _ = typed(t, n)(cli.Failed, "", "campaigns", "show", "1", "--wait", "2m")
	wantText(t, out, "ENDED: Stopped", "3 failed, 2 cancelled")
	retry := must[*client.Campaign](t)(api.RetryCampaign(ctx, draft.ID, ""))
	if targets := string(retry.Members["targets"]); failed != 3 || retry.State != "DRAFT" || !strings.Contains(targets, `"failedParentId":1`) {
		t.Errorf("%d devices have failed, and the retry is %s for %s", failed, retry.State, targets)
	}
}

func TestRestoredCampaignIsPaused(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	key, backups := keyFile(t, 7), t.TempDir()
	lost := newMate(t, "lost", "--seal-key-file", key)
	lost.startWith()
	lost.serves()
	admin := caller{t, lost.api}
	id := admin.post(registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	admin.post(rollout.Path, `{"targets":{"deviceIds":[%q]},"watch":"0s","operationPrototype":{"retry":true,"c8y_Command":{"text":"write /3/0/14 +09:00"}}}`, id)
	lost.tell("campaigns", "start", "1")
	awaitCampaign(t, lost, "1 in all, 1 asleep")
	lost.tell("backup", backups)
	lost.kill()

	restored := newMate(t, "restored", "--seal-key-file", key)
	restored.tell("restore", backups, "--data", restored.data, "--seal-key-file", key)
	restored.startWith()
	restored.serves()
	awaitCampaign(t, restored, "PAUSED: Paused because a backup was restored")
	meter, zone := device(t, restored.coap(), "meter"), lwm2m.NewPath(3, 0, 14)
	check(t, apptest.Eventually(func() error {
		if out := restored.tell("campaigns", "devices", "1"); !strings.Contains(out, "The campaign is paused") {
			return fmt.Errorf("the device is not held: %s", out)
		}
		return nil
	}))
	if !strings.Contains(meter.Value(zone).String(), "+02:00") {
		t.Error("the paused campaign has changed the device")
	}
}

// awaitCampaign waits until `dormouse campaigns show 1` prints the text.
func awaitCampaign(t *testing.T, at *mate, text string) {
	t.Helper()
	check(t, apptest.Eventually(func() error {
		if out := at.tell("campaigns", "show", "1"); !strings.Contains(out, text) {
			return fmt.Errorf("the campaign is %s", out)
		}
		return nil
	}))
}
