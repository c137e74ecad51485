package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/internal/dataout/subscriptions"
)

// raiseAlarm posts an alarm whose type and text are the same.
func (c caller) raiseAlarm(source ids.Object, text string) {
	c.t.Helper()
	c.post("/alarm/alarms", `{%s,"type":%q,"text":%[2]q,"severity":"MAJOR"}`, sourceAndTime(source, 0), text)
}

// storeSubscription stores a paused subscription with a dead letter, and a change that waits for it.
func (d *releaseData) storeSubscription(t *testing.T, device ids.Object) {
	const path = subscriptions.Path + "/plant"
	hook := new(receiver)
	server := httptest.NewServer(hook)
	t.Cleanup(server.Close)
	d.post(subscriptions.Path, `{"name":"plant","kinds":["alarms"],"target":{"type":"webhook","url":%q}}`, server.URL)
	d.raiseAlarm(device, "bad")
	d.await(path, `"deadLetters":1`)
	d.post(path+"/pause", "")
	d.await(path, `"state":"paused"`)
	d.raiseAlarm(device, "before the upgrade")
	d.watch(path + "/deadLetters")
	d.checks = append(d.checks, func() {
		d.raiseAlarm(device, "after the upgrade")
		d.post(path+"/resume", "")
		hook.await(t, "before the upgrade", "after the upgrade") // signed with the sealed secret
	})
}

// storeRealtimeSession stores a session of realtime notifications that follows a device's events.
func (d *releaseData) storeRealtimeSession(t *testing.T, device ids.Object) {
	const path = "/notification/realtime"
	var answers []struct{ ClientID string }
	check(t, json.Unmarshal(d.do(http.MethodPost, path, `[{"channel":"/meta/handshake","version":"1.0","supportedConnectionTypes":["long-polling"]}]`), &answers))
	send := func(members string) string {
		return string(d.do(http.MethodPost, path, fmt.Sprintf(`[{"clientId":%q,%s}]`, answers[0].ClientID, members)))
	}
	wantText(t, send(fmt.Sprintf(`"channel":"/meta/subscribe","subscription":"/events/%v"`, device)), `"successful":true`)
	d.checks = append(d.checks, func() {
		d.post("/event/events", `{%s,"type":"realtime","text":"The session goes on"}`, sourceAndTime(device, 0))
		wantText(t, send(`"channel":"/meta/connect","connectionType":"long-polling"`), "The session goes on")
	})
}

// storeCampaign stores a device that keeps a profile, and a paused campaign whose device has not come yet.
func (d *releaseData) storeCampaign(t *testing.T) {
	d.post(backend.ProfilesPath, `{"name":"zone","values":[{"path":"/3/0/14","type":"String","value":"+05:00"}]}`)
	keeper := d.post(registrations, `{"endpointId":"keeper","securityMode":"NO_SEC"}`)
	desired := platform.DevicesPath + "/" + keeper + "/desired"
	d.do(http.MethodPut, desired, `{"profile":"zone","keep":true}`)

	late := d.post(registrations, `{"endpointId":"late","securityMode":"NO_SEC"}`)
	path := campaign.Path + "/" + d.post(campaign.Path, `{"targets":{"deviceIds":[%q]},"profile":{"name":"zone"}}`, late)
	d.post(path+"/start", "")
	d.await(path+"/devices", `"state":"asleep"`)
	d.post(path+"/pause", "") // as a restore would, with an alarm
	d.await(path, `"state":"PAUSED"`)
	d.watch(desired, path, path+"/devices")
	d.checks = append(d.checks, func() {
		device(t, d.at.coap(), "keeper")
		d.await(desired, `"state":"same"`)
		d.post(path+"/resume", "")
		device(t, d.at.coap(), "late")
		d.await(path+"/devices", `"state":"succeeded"`)
	})
}
