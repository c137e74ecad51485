package browser

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
)

// A town is a node with devices as people have them: with names, types, and a past. Pages are
// looked at with them, for what is empty shows no fault.

// definition is that of an object, its resources as "ID name|operations|type|unit".
func definition(id int, name string, resources ...string) string {
	var b strings.Builder
	fmt.Fprintf(&b, `<?xml version="1.0" encoding="UTF-8"?><LWM2M><Object ObjectType="MODefinition"><Name>%s</Name><ObjectID>%d</ObjectID><ObjectURN>urn:oma:lwm2m:ext:%d</ObjectURN>
<LWM2MVersion>1.0</LWM2MVersion><ObjectVersion>1.0</ObjectVersion><MultipleInstances>Multiple</MultipleInstances><Mandatory>Optional</Mandatory><Resources>`, name, id, id)
	for _, r := range resources {
		number, rest, _ := strings.Cut(r, " ")
		f := strings.Split(rest, "|")
		fmt.Fprintf(&b, `<Item ID="%s"><Name>%s</Name><Operations>%s</Operations><MultipleInstances>Single</MultipleInstances><Mandatory>Optional</Mandatory><Type>%s</Type><RangeEnumeration></RangeEnumeration><Units>%s</Units><Description></Description></Item>`, number, f[0], f[1], f[2], f[3])
	}
	return b.String() + `</Resources></Object></LWM2M>`
}

// mayDecode lets a town have subscriptions and reports, and a decoder to which nothing is sent.
func mayDecode(c *config.Config) {
	c.DecoderTargets = "127.0.0.1/32"
	maySendOut(c)
	mayDefineReports(c)
}

// houses are where the meters of the town are.
var houses = []string{"Mühlenweg 3", "Mühlenweg 5", "Mühlenweg 7", "Am Deich 12", "Am Deich 14", "School, boiler room", "Swimming pool", "Town hall"}

// town fills a node, and returns the page of its first device, of which most is known.
func town(t *testing.T, n *node) string {
	t.Helper()
	n.types(t, definition(3424, "Water meter", "1 Cumulated water volume|R|Float|m3", "3 Type of meter|RW|String|", "9 Leak suspected|R|Boolean|", "11 Back flow detected|R|Boolean|"))
	n.types(t, definition(3303, "Temperature", "5700 Sensor Value|R|Float|", "5701 Sensor Units|R|String|", "5601 Min Measured Value|R|Float|", "5602 Max Measured Value|R|Float|"))
	n.becomes(t, "3424/resources/1", `{"measurement":{"type":"c8y_Water","series":"c8y_Water.volume","unit":"m3"}}`)
	n.becomes(t, "3303/resources/5700", `{"measurement":{"type":"c8y_Temperature","series":"c8y_Temperature.T","unit":"Cel"}}`)
	n.becomes(t, "3/resources/9", batterySeries)
	n.store(t, http.MethodPost, "/service/lwm2m-agent/decoders", fields{"name": "flow", "url": "http://127.0.0.1:9/flow"})
	n.subscribe(t, "plant", http.StatusOK, "alarms", "registrations")
	n.addPausedReport(t)
	n.store(t, http.MethodPost, "/service/lwm2m-agent/schedules", fields{
		"name": "battery", "command": "read /3/0/9", "filter": "*", "cron": "30 2 * * *", "paused": true,
	})
	first := ""
	for i, house := range houses {
		page := n.meter(t, i, house)
		if first == "" {
			first = page
		}
	}
	n.administration(t)
	n.certificates(t)
	n.townRules(t)
	return first
}

// townEndpoint is the name that a device of the town has for the server.
func townEndpoint(i int) string { return fmt.Sprintf("urn:imei:86%013d", 4_210_000_731+i*7919) }

const meterObjects = `</>;rt="oma.lwm2m";ct="110 112",</1/0>,</3/0>,</4/0>,</6/0>,</3424/0>,</3303/0>`

// meter is one of the town's. The first has a month behind it, the others a day.
func (n *node) meter(t *testing.T, i int, house string) string {
	t.Helper()
	d, err := apptest.NewDevice(n.coap, townEndpoint(i))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Close() })
	values := []lwm2m.Node{
		{Path: lwm2m.NewPath(3, 0, 0), Value: lwm2m.String("Aquaris")}, {Path: lwm2m.NewPath(3, 0, 1), Value: lwm2m.String("W2")}, {Path: lwm2m.NewPath(3, 0, 3), Value: lwm2m.String("2.1." + fmt.Sprint(i%3))},
		{Path: lwm2m.NewPath(3, 0, 9), Value: lwm2m.Integer(int64(81 - i*7))}, {Path: lwm2m.NewPath(4, 0, 2), Value: lwm2m.Integer(int64(-91 - i*3))}, {Path: lwm2m.NewPath(4, 0, 8), Value: lwm2m.Integer(31_007 + int64(i%2))},
		{Path: lwm2m.NewPath(6, 0, 0), Value: lwm2m.Float(53.8623)}, {Path: lwm2m.NewPath(6, 0, 1), Value: lwm2m.Float(8.7041)}, {Path: lwm2m.NewPath(6, 0, 3), Value: lwm2m.Float(18)},
		{Path: lwm2m.NewPath(1, 0, 1), Value: lwm2m.Integer(3600)}, {Path: lwm2m.NewPath(1, 0, 2), Value: lwm2m.Integer(int64(60 + i%2*240))},
		{Path: lwm2m.NewPath(3424, 0, 3), Value: lwm2m.String([]string{"Q3 4.0 DN20", "Q3 2.5 DN15"}[i%2])},
		{Path: lwm2m.NewPath(3424, 0, 1), Value: lwm2m.Float(412.708)}, {Path: temperature, Value: lwm2m.Float(9.5)},
	}
	for _, v := range values {
		d.Set(v.Path, v.Value)
	}
	r := d.Registration(d.Name, "b=U", "Q")
	r.Payload = []byte(meterObjects)
	a, err := d.Exchange(r)
	if err != nil || a.Code != coap.Created {
		t.Fatalf("%v, %v", a, err)
	}
	d.Location = a.LocationPath()
	if code, err := d.Send(values...); err != nil || code != coap.Changed {
		t.Fatalf("%v, %v", code, err)
	}
	m, err := n.DeviceAt(d.Location, d.Name)
	if err != nil {
		t.Fatal(err)
	}
	id := m.ID.String()
	n.store(t, http.MethodPut, "/inventory/managedObjects/"+id, map[string]any{"name": house})
	days := 1
	if i == 0 {
		days = 30
		n.past(t, id)
	}
	n.measured(t, id, days)
	return "/ui/devices/" + id
}

// store sends what must be accepted, and returns the ID of what was made.
func (n *node) store(t *testing.T, method, path string, body any) string {
	t.Helper()
	b, err := json.Marshal(body)
	if err != nil {
		t.Fatal(err)
	}
	a, err := n.Do(method, path, string(b))
	if err != nil || a.Status >= 300 {
		t.Fatalf("%s %s: %d %s %v", method, path, a.Status, a.Body, err)
	}
	var made struct{ ID string }
	_ = json.Unmarshal(a.Body, &made) // lists have none
	return made.ID
}

type fields = map[string]any

// measured is a value each hour of some days, but for one night.
func (n *node) measured(t *testing.T, id string, days int) {
	t.Helper()
	var list []fields
	now := time.Now().Truncate(time.Hour)
	volume := 412.708 - float64(days)*.35
	for at := now.Add(-time.Duration(days) * 24 * time.Hour); at.Before(now); at = at.Add(time.Hour) {
		hour := float64(at.Hour())
		volume += .35 / 24 * (1 + math.Sin((hour-9)/24*2*math.Pi))
		if now.Sub(at) > 20*time.Hour && now.Sub(at) < 26*time.Hour {
			continue // it had no network
		}
		one := func(kind, series string, value float64, unit string) {
			list = append(list, fields{"source": fields{"id": id}, "time": at.Add(7 * time.Minute), "type": kind, kind: fields{series: fields{"value": math.Round(value*1000) / 1000, "unit": unit}}})
		}
		one("c8y_Water", "volume", volume, "m3")
		one("c8y_Temperature", "T", 9.5+2.2*math.Sin(hour/24*2*math.Pi)+.3*math.Sin(float64(at.Unix()/3600)*1.7), "Cel")
		one("c8y_Battery", "level", 81+float64(now.Sub(at)/(200*time.Hour)), "%")
	}
	n.store(t, http.MethodPost, "/measurement/measurements", fields{"measurements": list})
}

// past is what happened to a device.
func (n *node) past(t *testing.T, id string) {
	t.Helper()
	now := time.Now()
	source := fields{"id": id}
	for _, a := range []fields{
		{"type": "leak", "text": "Water runs for more than six hours", "severity": "MAJOR", "time": now.Add(-5 * time.Hour)},
		{"type": "battery", "text": "The battery lasts less than a year", "severity": "WARNING", "time": now.Add(-50 * time.Hour), "status": "ACKNOWLEDGED"},
		{"type": "frost", "text": "Below 3 °C", "severity": "CRITICAL", "time": now.Add(-200 * time.Hour), "status": "CLEARED"},
	} {
		a["source"] = source
		n.store(t, http.MethodPost, "/alarm/alarms", a)
	}
	for i := range 60 { // it was carried to where it hangs
		lat, lng := 53.8623+float64(60-i)*.00011*math.Cos(float64(i)/9), 8.7041-float64(60-i)*.00016
		n.store(t, http.MethodPost, "/event/events", fields{"source": source, "type": "c8y_LocationUpdate", "text": "Location updated", "time": now.Add(-time.Duration(80-i) * time.Hour),
			"c8y_Position": fields{"lat": lat, "lng": lng, "alt": 4}})
	}
	event := n.store(t, http.MethodPost, "/event/events", fields{"source": source, "type": "photo", "text": "The dial on the day it was mounted", "time": now.Add(-26 * time.Hour)})
	if _, err := n.Expect(http.StatusCreated, http.MethodPost, "/event/events/"+event+"/binaries", "0412.708", "Content-Type", "text/plain"); err != nil {
		t.Fatal(err)
	}
}
