package lifecycletest

import (
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strings"
	"testing/synctest"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/schedules"
	"dormouse/node/service/wakeup"
)

var _ = addFixture(fixture{name: "operations", party: func(v *visit) {
	awake := v.addDevice("awake", "")
	v.connect(awake).Set(lwm2m.NewPath(3303, 0, 5750), lwm2m.String(v.data("result")))
	body := fmt.Sprintf(`{"deviceId":%q,"description":%q,"c8y_Command":{"text":"read /3303/0/5750"}}`, awake.ID, "See "+v.secretURL("description"))
	read := idOf(v.do(http.MethodPost, platform.OperationsPath, body, "Idempotency-Key", v.private("idempotency")))
	v.await(platform.OperationsPath+"/"+read, `"status":"SUCCESSFUL"`)
	v.await(v.submit(awake, "write /11/0/6 "+v.secret("written")), `"status":"SUCCESSFUL"`)

	asleep := v.addDevice("asleep", "")
	v.submit(asleep, "write /11/0/6 "+v.secret("queued"))
	v.submit(asleep, "write /5/0/1 "+v.secretURL("command"))
	v.submit(asleep, "read /3/0/0")
}})

// The index of operations grows only after a shard has got 256 further operations.
var _ = addFixture(fixture{name: "index of operations", finish: func(s *simulation) {
	var fillers []device
	for shard := range ids.Shard(shards) {
		name := nameInShard(s.key, "filler", shard)
		s.post(platform.RegistrationsPath, `{"endpointId":%q,"securityMode":"NO_SEC"}`, name)
		filler := device{ID: s.key.Endpoint(name).Object()}
		fillers = append(fillers, filler)
		for range 256 {
			s.put(s.submit(filler, "read /3/0/0"), `{"status":"FAILED"}`)
		}
	}
	synctest.Sleep(3 * time.Minute)
	for _, filler := range fillers {
		s.delete(filler.object())
	}
}})

var _ = addFixture(fixture{name: "bulk operation and schedule", party: func(v *visit) {
	d := v.addDevice("valve", "")
	v.connect(d)
	bulk := v.post(platform.BulkOperationsPath, `{"deviceIds":[%q],"note":%q,"operationPrototype":{"c8y_Command":{"text":"read /3/0/0"}}}`,
		d.ID, v.private("bulk"))
	v.await(platform.BulkOperationsPath+"/"+bulk, `"successful":1`)

	group := v.addGroup("district", d)
	due := time.Now().UTC().Add(-2 * day)
	v.post(schedules.Path, `{"name":%q,"command":"read /3/0/0","group":%q,"cron":"0 0 * * %d"}`, v.private("schedule"), group, due.Weekday())
	v.post(schedules.RunsAddress(v.private("schedule")), "")
	v.await(schedules.RunsAddress(v.private("schedule")), `"successful":1`)
}})

var _ = addFixture(fixture{name: "desired state and campaign", party: func(v *visit) {
	v.post(api.ProfilesPath, `{"name":%q,"values":[{"path":"/3/0/14","type":"String","value":"+05:00"}]}`, v.label("profile"))
	keeper := v.addDevice("keeper", "")
	v.put(keeper.resource("desired"), `{"profile":%q,"keep":true}`, v.label("profile"))
	v.connect(keeper)
	v.await(keeper.resource("desired"), `"state":"same"`)

	v.startCampaign("campaign", v.addDevice("enrolled", ""), v.addDevice("unenrolled", ""))
}})

// startCampaign enrols a sleeping device. The other device waits for a wave that nobody opens.
func (v *visit) startCampaign(name string, enrolled, other device) {
	v.t.Helper()
	const plan = `{"name":%q,"targets":{"deviceIds":[%q,%q]},"operationPrototype":{"c8y_Command":{"text":%q}},` +
		`"canary":{"devices":0},"waves":[{"filter":"id:%[2]s","gate":"manual"},{"percent":100}]}`
	campaign := rollout.Path + "/" + v.post(rollout.Path, plan, v.private(name), enrolled.ID, other.ID, "write /11/0/6 "+v.secret("campaign"))
	v.post(campaign+"/start", "")
	v.await(campaign+"/devices", `"state":"asleep"`)
}

// The deletion leaves a report to the campaign, and a note of the operation that it has dropped.
var _ = addFixture(fixture{
	name: "deletion during a campaign",
	party: func(v *visit) {
		v.startCampaign("deserted", v.addDevice("deserter", ""), v.addDevice("follower", ""))
	},
	interrupt: func(v *visit) {
		d := v.device("deserter")
		v.delete(d.object())
		v.post(platform.RegistrationsPath, `{"endpointId":%q,"securityMode":"NO_SEC"}`, d.Endpoint)
	},
})

var _ = addFixture(fixture{name: "firmware updates", party: func(v *visit) {
	file := must[string](v.t)(v.api.UploadFile([]byte(strings.Repeat(v.private("image"), 200))))
	v.addObject("image", path.Base(file))
	d := v.nameDevice("puller")
	o := v.secureDevice(d, "key")
	puller := must[*apptest.Puller](v.t)(apptest.NewPuller(v.tunnel(o), d.Endpoint, "coaps"))
	v.t.Cleanup(func() { check(v.t, puller.Close()) })
	v.submit(d, "fwupdate meter;2.0;"+file)
	download := must[*url.URL](v.t)(puller.URI()).Path
	must[*coap.Message](v.t)(v.dial(v.tunnel(o), nil).GetBlock(download, coap.Block{SZX: 6})) // in a session of its own

	d = v.addDevice("external", "")
	external := must[*apptest.Puller](v.t)(apptest.NewPuller(v.node.CoAP()[0], d.Endpoint, "https"))
	v.t.Cleanup(func() { check(v.t, external.Close()) })
	v.submit(d, "fwupdate meter;2.0;"+v.secretURL("update"))
	must[*url.URL](v.t)(external.URI())
}})

var _ = addFixture(fixture{
	name: "waking",
	tenant: func(v *visit) {
		v.put(wakeup.Path, `{"url":%q,"headers":{"Authorization":"Bearer {{secret.token}}"},"body":"{\"to\":\"{{number}}\"}",`+
			`"secrets":{"token":%q},"perDevice":2,"perDay":50}`, v.services, v.secret("provider"))
		v.await(wakeup.Path, `"state":"on"`)
	},
	party: func(v *visit) {
		d := v.addDevice("woken", `,"wakeNumber":"+49170111"`)
		v.await(v.wake(d), `"state":"WOKEN"`)
	},
	interrupt: func(v *visit) { v.wake(v.device("woken")) },
})

// wake queues a command that wakes a device, and returns the path of its operation.
func (v *visit) wake(d device) string {
	v.t.Helper()
	return platform.OperationsPath + "/" + v.post(platform.OperationsPath, `{"deviceId":%q,"c8y_Command":{"text":"read /3/0/0"},"dormouse_Wake":true}`, d.ID)
}
