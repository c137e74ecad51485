package releases

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
	"dormouse/node/service/dataout/subscriptions"
)

const (
	subscriptionPath = subscriptions.Path + "/plant"
	realtimePath     = "/notification/realtime"
)

// raiseAlarm raises an alarm of the meter whose type and text are the same.
func (v *visit) raiseAlarm(text string) {
	v.t.Helper()
	v.post(platform.AlarmsPath, `{%s,"type":%q,"text":%[2]q,"severity":"MAJOR"}`, v.sourceAndTime(v.Devices["meter"].ID, 0), text)
}

// storeSubscription stores a paused subscription with a dead letter, and a change that waits for it.
func (v *visit) storeSubscription() {
	v.post(subscriptions.Path, `{"name":"plant","kinds":["alarms"],"target":{"type":"webhook","url":"%s/webhook"}}`, v.services.url)
	v.raiseAlarm("bad")
	v.await(subscriptionPath, `"deadLetters":1`)
	v.post(subscriptionPath+"/pause", "")
	v.await(subscriptionPath, `"state":"paused"`)
	v.raiseAlarm("before the upgrade")
	v.watch(subscriptionPath + "/deadLetters")
}

func (v *visit) resumeSubscription() {
	v.raiseAlarm("after the upgrade")
	v.post(subscriptionPath+"/resume", "")
	if !v.Restored { // backups do not contain the change log
		v.services.awaitAlarm(v.t, "before the upgrade")
	}
	v.services.awaitAlarm(v.t, "after the upgrade")
}

// storeRealtimeSession stores a session of realtime notifications that follows the meter's events.
func (v *visit) storeRealtimeSession() {
	var responses []struct{ ClientID string }
	const handshake = `[{"channel":"/meta/handshake","version":"1.0","supportedConnectionTypes":["long-polling"]}]`
	check(v.t, json.Unmarshal(v.do(http.MethodPost, realtimePath, handshake), &responses))
	v.Notes["realtime client"] = responses[0].ClientID
	v.awaitRealtime(fmt.Sprintf(`"channel":"/meta/subscribe","subscription":"/events/%s"`, v.Devices["meter"].ID), `"successful":true`)
}

func (v *visit) resumeRealtimeSession() {
	v.post(platform.EventsPath, `{%s,"type":"realtime","text":"The session continues"}`, v.sourceAndTime(v.Devices["meter"].ID, 0))
	v.awaitRealtime(`"channel":"/meta/connect","connectionType":"long-polling"`, "The session continues")
}

// awaitRealtime repeats a message of the realtime session until a response contains a text.
func (v *visit) awaitRealtime(fields, want string) {
	v.t.Helper()
	check(v.t, apptest.Eventually(func() error {
		response := v.do(http.MethodPost, realtimePath, fmt.Sprintf(`[{"clientId":%q,%s}]`, v.Notes["realtime client"], fields))
		if !strings.Contains(string(response), want) {
			return fmt.Errorf("the realtime session got %s, which does not contain %s", response, want)
		}
		return nil
	}))
}
