package releases

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/service/alarmrules"
)

const (
	temperatureType    = api.ProtocolsPath + "/3303"
	temperatureMapping = `"measurement":{"type":"c8y_Temperature","series":"c8y_Temperature.T","unit":"C"}`
)

// storeDeviceType stores mappings and their results: measurements, events, an alarm, a value that its decoder has
// rejected, and a value that waits for its decoder.
func (v *visit) storeDeviceType() {
	definition := model.AppendDDF(nil, []*model.Object{model.Core().Object(temperature.Object(), lwm2m.V1_0)})
	v.management().do(http.MethodPost, api.ProtocolsPath, string(definition)) // for all tenants
	v.management().do(http.MethodPut, temperatureType+"/resources/5700", `{`+temperatureMapping+`,"validation":[]}`)

	v.do(http.MethodPost, api.ProtocolsPath, string(definition))
	for i, name := range []string{"refuse", "slow"} {
		v.post(api.DecodersPath, `{"name":%q,"url":"%s/%[1]s","secret":%[3]q,"timeout":"1m"}`, name, v.services.url, decoderSecret)
		v.do(http.MethodPut, fmt.Sprint(temperatureType, "/resources/", 5601+i), fmt.Sprintf(`{"customActions":[{"decoder":%q}]}`, name))
	}
	v.do(http.MethodPut, temperatureType+"/resources/5700", `{`+temperatureMapping+`,"event":{"type":"heard","text":"A value"},
		"alarm":{"severity":"MAJOR","type":"hot","status":"ACTIVE","text":"Hot","when":{"type":"number","rule":"greater","value":50}}}`)
	v.await(temperatureType, `"hot"`)
	v.sendUntilEvent("heard", func() { v.send(v.meter, temperature, 21.5) })
	for _, value := range []float64{60, 22, 61, 62} {
		v.send(v.meter, temperature, value)
	}
	v.send(v.meter, lwm2m.NewPath(3303, 0, 5601), 1)
	v.await(api.DecodersPath+"/refuse/dead", "/3303/0/5601")
	v.send(v.meter, lwm2m.NewPath(3303, 0, 5602), 4242)
	v.watchLasting(temperatureType)
	v.watch(api.ProtocolsPath, api.DecodersPath, api.DecodersPath+"/refuse/dead")
}

// resumeDeviceType expects the results of the waiting value, and of the notification in resumeDevices.
func (v *visit) resumeDeviceType() {
	close(v.services.released)
	source := "?source=" + v.Devices["meter"].ID
	v.await(platform.MeasurementsPath+source+"&type=c8y_Temperature&pageSize=100", `"value":4242`)
	v.await(platform.MeasurementsPath+source+"&type=c8y_Temperature&pageSize=100", `"value":77`)
	v.await(platform.AlarmsPath+source+"&type=hot&resolved=false", `"value":77`)
	alarms := v.list(platform.AlarmsPath, "&type=hot&source="+v.Devices["meter"].ID)
	if len(alarms) != 2 { // the release had cleared one alarm, and left one open
		v.t.Errorf("the notification has not repeated the open alarm: %s", alarms)
	}
}

// storeAlarmRule stores a rule for a group, with an open alarm.
func (v *visit) storeAlarmRule() {
	fridge, id := v.addDevice(v.caller, "fridge")
	v.Notes["rule's group"] = v.addGroup("Harbour", id)
	v.post(alarmrules.Path, `{"name":"warm","filter":"group:Harbour","path":"/3303/*/5700","observe":false,"levels":[{"severity":"CRITICAL","above":15}]}`)
	v.send(fridge, temperature, 30)
	v.await(platform.AlarmsPath+"?type=dormouse_Rule_warm_0", `"status":"ACTIVE"`)
	v.Notes["rule's alarm"] = platform.AlarmsPath + "/" + idOf(v.list(platform.AlarmsPath, "&type=dormouse_Rule_warm_0")[0])
	v.watch(v.Notes["rule's alarm"], alarmrules.Path+"/warm")
}

// resumeAlarmRule checks that the rule has been bound to its group, so that a namesake stays outside. The alarm must survive a
// rename of the group, and is cleared when its cause ends.
func (v *visit) resumeAlarmRule() {
	v.awaitBinding("alarmRule/warm")
	v.addGroup("Harbour")
	v.await(alarmrules.Path+"/warm", `"filter":"groupid:`+v.Notes["rule's group"]+`"`)
	v.do(http.MethodPut, platform.ObjectsPath+"/"+v.Notes["rule's group"], `{"name":"Docks"}`)
	v.await(alarmrules.Path+"/warm", `"filter":"group:Docks"`)
	fridge := v.wake("fridge")
	v.send(fridge, temperature, 31)
	v.await(v.Notes["rule's alarm"], `"status":"ACTIVE"`)
	v.send(fridge, temperature, 5)
	v.await(v.Notes["rule's alarm"], `"status":"CLEARED"`)
	alarms := v.list(platform.AlarmsPath, "&type=dormouse_Rule_warm_0")
	if len(alarms) != 1 {
		v.t.Errorf("the rule has raised another alarm: %s", alarms)
	}
}

// storeGateway stores a decoder script, and a gateway whose first end device has sent a payload for that script.
func (v *visit) storeGateway() {
	const script = `function decodeUplink(input) { return {data: JSON.parse(Buffer.from(input.bytes).toString())}; }`
	const output = `{"lists":{"log":{"time":"ts"}},"fields":{"log[].n":{"measurement":{"type":"c8y_Temperature","series":"T"},"event":{"type":"read","text":"{value}"}}}}`
	v.post(api.DecodersPath, `{"name":"tank","script":%q,"output":%s}`, script, output)
	v.do(http.MethodPut, temperatureType+"/resources/5701", `{"customActions":[{"decoder":"tank"}]}`)
	v.post(platform.RegistrationsPath, `{"endpointId":"hall","securityMode":"NO_SEC"}`)
	gateway := v.dialAsGateway()
	register := gateway.Registration("hall")
	register.Payload = []byte("</25>;ver=2.0,</25/0>,</25/1>")
	id := v.remember("hall", must[*coap.Message](v.t)(gateway.Exchange(register)).LocationPath())

	// Definitions reach other nodes with a delay, but in order. Once one more mapping applies, so does the script.
	v.do(http.MethodPut, temperatureType+"/resources/5603", `{"event":{"type":"probe","text":"A value"}}`)
	v.awaitDevice("hall%2Fs0")
	v.sendUntilEvent("probe", func() { v.sendPack(gateway, `[{"n":"/d0/3303/0/5603","v":1}]`) })

	v.watchLasting(v.reportThrough(gateway, 0, 711), platform.EventsPath+"?type=read")
	v.watch(platform.ObjectsPath + "/" + id + "/childDevices")
	v.await(api.DecodersPath+"/tank", `"waiting":0`)
}

func (v *visit) resumeGateway() {
	gateway := v.dialAsGateway()
	response := must[*coap.Message](v.t)(gateway.Exchange(gateway.New(coap.Confirmable, coap.POST, v.Devices["hall"].Location)))
	v.expectChanged(response.Code, nil)
	v.reportThrough(gateway, 0, 712)
	v.reportThrough(gateway, 1, 713)
	events := v.list(platform.EventsPath, "&type=read")
	if len(events) != 3 {
		v.t.Errorf("three payloads have created %d events", len(events))
	}
}

// dialAsGateway opens the socket of a gateway that has the end devices s0 and s1.
func (v *visit) dialAsGateway() *apptest.Client {
	client := must[*apptest.Client](v.t)(apptest.Dial(v.site.CoAP, func(m *coap.Message) exchange.Answer {
		if m.Code != coap.GET {
			return exchange.Answer{Code: coap.Changed, Format: lwm2m.FormatNone}
		}
		var records []string
		for i := range 2 {
			if m.Path() == "25" || m.Path() == fmt.Sprint("25/", i) {
				records = append(records, fmt.Sprintf(`{"bn":"/25/%d/","n":"0","vs":"s%[1]d"},{"n":"1","vs":"d%[1]d"},{"n":"3","vs":"</19/0>,</3303/0>"}`, i))
			}
		}
		return exchange.Answer{Code: coap.Content, Format: lwm2m.FormatSenMLJSON, Payload: []byte("[" + strings.Join(records, ",") + "]")}
	}))
	v.t.Cleanup(func() { check(v.t, client.Close()) })
	return client
}

// reportThrough sends a payload of an end device, waits for its measurement, and returns the path of the device's measurements.
func (v *visit) reportThrough(gateway *apptest.Client, endDevice, value int) (measurements string) {
	v.t.Helper()
	measurements = platform.MeasurementsPath + "?source=" + v.awaitDevice(fmt.Sprint("hall%2Fs", endDevice))
	payload := fmt.Sprintf(`{"log":[{"ts":%d,"n":%d}]}`, v.site.Now().Add(-time.Hour).Unix()+int64(value), value)
	v.sendPack(gateway, fmt.Sprintf(`[{"n":"/d%d/3303/0/5701","vs":%q}]`, endDevice, payload))
	v.await(measurements, fmt.Sprintf(`"value":%d`, value))
	return measurements
}

func (v *visit) sendPack(client *apptest.Client, pack string) {
	v.t.Helper()
	m := client.New(coap.Confirmable, coap.POST, "dp")
	m.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLJSON))
	m.Payload = []byte(pack)
	v.expectChanged(must[*coap.Message](v.t)(client.Exchange(m)).Code, nil)
}
