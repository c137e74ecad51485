package lifecycletest

import (
	"encoding/json"
	"net/http"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
	"dormouse/node/service/dataout/subscriptions"
)

var _ = addFixture(fixture{name: "tokens and locks", tenant: func(v *visit) {
	v.post("/service/lwm2m-agent/tokens", `{"label":%q,"permissions":["inventory:read"]}`, v.private("token"))
	v.post("/user/"+v.Tenant+"/users", `{"userName":%q,"password":%q,"accessRoles":["reader"]}`, v.user("locked"), v.secret("locked"))
	for range 6 {
		must[apptest.Reply](v.t)(v.api.As(v.Tenant+"/"+v.user("locked"), "not the password").Do(http.MethodGet, platform.CurrentUserPath, ""))
	}
}})

var _ = addFixture(fixture{
	name: "subscriptions",
	tenant: func(v *visit) {
		const everything = `["values","measurements","events","alarms","operations","registrations","checkins","devices"]`
		v.post(subscriptions.Path, `{"name":%q,"kinds":%s,"target":{"type":"webhook","url":%q}}`, v.private("paused"), everything, v.services)
		v.post(subscriptions.Path+"/"+v.private("paused")+"/pause", "")
		v.await(subscriptions.Path+"/"+v.private("paused"), `"state":"paused"`)
	},
	party: func(v *visit) {
		d := v.addDevice("forwarded", "")
		subscription := subscriptions.Path + "/" + v.private("refused")
		v.post(subscriptions.Path, `{"name":%q,"kinds":["events"],"selection":"id:%s","target":{"type":"webhook","url":%q}}`,
			v.private("refused"), d.ID, v.services+refusingPath)
		v.post(platform.EventsPath, `{%s,"type":"door","text":%q}`, sourceAndTime(d, 0), v.data("deadletter"))
		v.await(subscription, `"deadLetters":1`)
		v.post(subscription+"/pause", "")
		v.await(subscription, `"state":"paused"`)
	},
})

var _ = addFixture(fixture{name: "realtime session", party: func(v *visit) {
	const path = "/notification/realtime"
	var responses []struct{ ClientID string }
	const handshake = `[{"channel":"/meta/handshake","version":"1.0","supportedConnectionTypes":["long-polling"]}]`
	check(v.t, json.Unmarshal(v.do(http.MethodPost, path, handshake), &responses))
	v.post(path, `[{"clientId":%q,"channel":"/meta/subscribe","subscription":"/events/*"}]`, responses[0].ClientID)
}})
