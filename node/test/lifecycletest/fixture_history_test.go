package lifecycletest

import (
	"net/http"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/alarmrules"
)

const day = 24 * time.Hour

var _ = addFixture(fixture{
	name: "measurements, events and alarms",
	tenant: func(v *visit) { // the second rule keeps a time bucket that the first one thins
		v.post(platform.RetentionPath, `{"dataType":"MEASUREMENT","maximumAge":30}`)
		v.post(platform.RetentionPath, `{"dataType":"MEASUREMENT","type":"heat","maximumAge":3000}`)
	},
	party: func(v *visit) {
		d := v.addDevice("logger", "")
		for _, ago := range []time.Duration{60*day + time.Hour, 60 * day, time.Hour} { // the first two are packed
			v.post(platform.MeasurementsPath, `{%s,"type":"heat","heat":{"T":{"value":21}},"note":%q,"link":%q}`,
				sourceAndTime(d, ago), v.data("measurement"), v.secretURL("measurement"))
		}
		event := v.post(platform.EventsPath, `{%s,"type":"door","text":%q,"link":%q}`,
			sourceAndTime(d, time.Hour), v.data("event")+" "+v.secretURL("eventtext"), v.secretURL("event"))
		v.do(http.MethodPost, platform.EventsPath+"/"+event+"/binaries", v.data("file"), "Content-Type", "text/plain")
		const alarm = `{%s,"type":%q,"text":%q,"severity":"MAJOR"}`
		v.post(platform.AlarmsPath, alarm, sourceAndTime(d, time.Hour), "open", v.label("alarm")+" "+v.secretURL("openalarm"))
		cleared := v.post(platform.AlarmsPath, alarm, sourceAndTime(d, time.Hour), "cleared", v.data("alarm")+" "+v.secretURL("clearedalarm"))
		v.put(platform.AlarmsPath+"/"+cleared, `{"status":"CLEARED"}`)
	},
	finish: func(s *simulation) { check(s.t, s.node.PackData(s.t.Context())) },
})

// A shard notes deleted readings only once an archive has run.
var _ = addFixture(fixture{name: "archive", tenant: func(v *visit) {
	v.operator().post(api.ArchiveRunsPath, "")
}})

var _ = addFixture(fixture{name: "erasure and retraction", party: func(v *visit) {
	d := v.addDevice("erased", "")
	for _, ago := range []time.Duration{3 * day, day, time.Minute} {
		v.post(platform.MeasurementsPath, `{%s,"type":"heat","heat":{"T":{"value":21}}}`, sourceAndTime(d, ago))
	}
	v.post(d.resource(api.ErasureResource), `{"until":%q}`, timeAgo(2*day))
	v.delete(platform.MeasurementsPath + "?fromArchive=true&source=" + d.ID.String() + "&dateFrom=" + timeAgo(2*day) + "&dateTo=" + timeAgo(time.Hour))
}})

// The life cycle Recover needs a device that another tenant erases after the backup.
var _ = addFixture(fixture{name: "erasure in another tenant", party: func(v *visit) { v.addDevice("wanderer", "") }})

const normalTemperature, criticalTemperature = 7.25, 30.5

var _ = addFixture(fixture{name: "alarm rule", party: func(v *visit) {
	d := v.addDevice("fridge", "")
	v.addGroup("kitchen", d)
	v.post(alarmrules.Path, `{"name":%q,"filter":"group:%s","path":"/3303/*/5700","observe":false,"levels":[{"severity":"CRITICAL","above":15}]}`,
		v.label("rule"), v.private("kitchen"))
	fridge := v.connect(d).Client
	report := func(temperature float64, status string) {
		v.send(fridge, `[{"n":"/3303/0/5700","v":%v}]`, temperature)
		v.await(platform.AlarmsPath+"?status="+status+"&source="+d.ID.String(), `"status":"`+status+`"`)
	}
	report(criticalTemperature, "ACTIVE") // the rule is in force from now on
	report(normalTemperature, "CLEARED")
	report(criticalTemperature, "ACTIVE")
}})

var _ = addFixture(fixture{
	name: "decoders",
	tenant: func(v *visit) {
		const script = `function decodeUplink(input) { return {data: JSON.parse(Buffer.from(input.bytes).toString())}; }`
		const output = `{"fields":{"n":{"measurement":{"type":"tank","series":"level"}}}}`
		definition := model.AppendDDF(nil, []*model.Object{model.Core().Object(3303, lwm2m.V1_0)})
		v.do(http.MethodPost, api.ProtocolsPath, string(definition))
		v.post(api.DecodersPath, `{"name":%q,"script":%q,"output":%s}`, v.label("script"), script, output)
		v.post(api.DecodersPath, `{"name":%q,"url":%q,"secret":%q}`, v.label("service"), v.services+decoderPath, v.secret("decoder"))
		v.put(api.ProtocolsPath+"/3303/resources/5701", `{"customActions":[{"decoder":%q}]}`, v.label("script"))
		v.put(api.ProtocolsPath+"/3303/resources/5601", `{"customActions":[{"decoder":%q}]}`, v.label("service"))
	},
	party: func(v *visit) {
		d := v.addDevice("tank", "")
		v.send(v.connect(d).Client, `[{"n":"/3303/0/5701","vs":%q},{"n":"/3303/0/5601","v":1}]`, `{"n":7,"note":"`+v.data("payload")+`"}`)
		v.await(platform.MeasurementsPath+"?source="+d.ID.String(), `"value":7`)
		v.await(api.DecodersPath+"/"+v.founder().label("service")+"/dead", d.ID.String())
		if v.Name == v.founder().Name { // the progress of this run belongs to the tenant, and outlasts its devices
			script := api.DecodersPath + "/" + v.label("script")
			v.post(script+"/redecode", "{}")
			v.await(script, `"redecoding":false`)
		}
	},
})
