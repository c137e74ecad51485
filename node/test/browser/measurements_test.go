package browser

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/node/app/apptest"
)

// thermometer is the definition of an object as its maker publishes it.
const thermometer = `<?xml version="1.0" encoding="UTF-8"?>
<LWM2M><Object ObjectType="MODefinition"><Name>Temperature</Name><Description1>A sensor of temperature</Description1><ObjectID>3303</ObjectID>
<ObjectURN>urn:oma:lwm2m:ext:3303</ObjectURN><LWM2MVersion>1.0</LWM2MVersion><ObjectVersion>1.0</ObjectVersion><MultipleInstances>Multiple</MultipleInstances><Mandatory>Optional</Mandatory>
<Resources><Item ID="5700"><Name>Sensor Value</Name><Operations>R</Operations><MultipleInstances>Single</MultipleInstances><Mandatory>Mandatory</Mandatory><Type>Float</Type><RangeEnumeration></RangeEnumeration><Units></Units><Description>Last measured value</Description></Item>
<Item ID="5701"><Name>Sensor Units</Name><Operations>R</Operations><MultipleInstances>Single</MultipleInstances><Mandatory>Optional</Mandatory><Type>String</Type><RangeEnumeration></RangeEnumeration><Units></Units><Description>Unit of the value</Description></Item></Resources></Object></LWM2M>`

// types uploads the definition of an object.
func (n *node) types(t *testing.T, definition string) {
	t.Helper()
	if _, err := n.Expect(http.StatusCreated, http.MethodPost, "/service/lwm2m-agent/deviceProtocols", definition, "Content-Type", "application/xml"); err != nil {
		t.Fatal(err)
	}
}

// becomes says what values of a resource turn into.
func (n *node) becomes(t *testing.T, resource, mapping string) {
	t.Helper()
	if _, err := n.Expect(http.StatusOK, http.MethodPut, "/service/lwm2m-agent/deviceProtocols/"+resource, mapping); err != nil {
		t.Fatal(err)
	}
}

// maxSeries is how many series a page shows.
const maxSeries = 12

var temperature = lwm2m.NewPath(3303, 0, 5700)

func send(t *testing.T, d *apptest.Device, p lwm2m.Path, v float64) {
	t.Helper()
	if code, err := d.Send(lwm2m.Node{Path: p, Value: lwm2m.Float(v)}); err != nil || code != coap.Changed {
		t.Fatalf("%v, %v", code, err)
	}
}

func TestMeasurements(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	n.types(t, thermometer)
	d := n.device(t, "thermo-1")
	page := n.page(t, d)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)

	// Before there is a measurement the page says how one comes to be.
	send(t, d, temperature, 20.5)
	w.visit(page + "/measurements")
	w.see("No measurements yet")
	w.see("20.5")
	w.until("the switch", `[...document.querySelectorAll("a")].some(a => a.innerText === "Measure it" && a.getAttribute("href") === "/ui/types/3303/1.0?r=5700")`)

	// Then the chart comes by itself, and its values do.
	w.see("Live, node")
	n.becomes(t, "3303/resources/5700", `{"measurement":{"type":"c8y_Temperature","series":"c8y_Temperature.T","unit":"Cel"}}`)
	ask[bool](w, `window.same = true`)
	for i := range 4 {
		send(t, d, temperature, 21+float64(i)/2)
	}
	w.until("a chart", `document.querySelector("#charts canvas")`)
	w.see("22.5 °C")
	w.see("/3303/0/5700")
	send(t, d, temperature, 24.25)
	w.see("24.25 °C")
	w.see("21 to 24.25 °C")
	if !ask[bool](w, `window.same`) {
		t.Error("the page was loaded again")
	}

	// A part of the time is in the address.
	id := strings.TrimPrefix(page, "/ui/devices/")
	for hour := range 20 {
		body := fmt.Sprintf(`{"source":{"id":"%s"},"time":"2026-03-01T%02d:00:00Z","type":"c8y_Temperature","c8y_Temperature":{"T":{"value":%d,"unit":"Cel"}}}`, id, hour, hour)
		if _, err := n.Expect(http.StatusCreated, http.MethodPost, "/measurement/measurements", body); err != nil {
			t.Fatal(err)
		}
	}
	w.visit(page + "/measurements?from=2026-03-01T05:00&to=2026-03-01T10:30&zone=UTC")
	w.see("5 to 10 °C")

	// Without a script there are the same chart, a table and a file.
	plain := reader(t, n)
	html := plain.text(t, page+"/measurements?from=2026-03-01T05:00&to=2026-03-01T10:30&zone=UTC")
	if !strings.Contains(html, `<path class="line" d="M0 `) || !strings.Contains(html, `<td>1 Mar 2026, 10:00</td><td class="r">10</td>`) {
		t.Errorf("no chart or table without scripts:\n%s", html)
	}
	file := regexp.MustCompile(`href="([^"]+format=csv[^"]*)"`).FindStringSubmatch(html)
	if file == nil {
		t.Fatal("there is no link to a file")
	}
	if rows := plain.text(t, strings.ReplaceAll(file[1], "&amp;", "&")); strings.Count(rows, "c8y_Temperature.T") != 6 {
		t.Errorf("the file is not what is seen:\n%s", rows)
	}

	// Dragging shows a part of that, a double click the whole range again.
	w.until("a chart", `document.querySelector("#charts .u-over")`)
	ask[bool](w, `(() => {
		const over = document.querySelector("#charts .u-over"), box = over.getBoundingClientRect();
		const at = (kind, share, to = over) => to.dispatchEvent(new MouseEvent(kind, {bubbles: true, clientX: box.left + box.width * share, clientY: box.top + 9, button: 0, movementX: 9}));
		at("mousemove", .4); at("mousedown", .4); at("mousemove", .8); at("mouseup", .8, document);
		return true;
	})()`)
	w.until("the part in the address", `location.search.includes("from=2026-03-01T07") && location.search.includes("to=2026-03-01T09")`)
	w.see("8 to 9 °C")
	w.until("a chart", `document.querySelector("#charts .u-over")`)
	ask[bool](w, `document.querySelector("#charts .u-over").dispatchEvent(new MouseEvent("dblclick", {bubbles: true}))`)
	w.until("the whole range", `!location.search.includes("from=") && location.search.includes("range=")`)

	// A daily sum has the whole day, whatever part of it is in the range.
	const sums = "/measurements?sum=day&from=2026-03-01T10:00&to=2026-03-01T14:00"
	if html = plain.text(t, page+sums); !strings.Contains(html, "c8y_Temperature.T has no daily sums") {
		t.Errorf("temperatures are added up:\n%s", html)
	}
	meterPage := n.page(t, n.device(t, "meter-1"))
	meter := strings.TrimPrefix(meterPage, "/ui/devices/")
	for hour := range 20 {
		n.store(t, http.MethodPost, "/measurement/measurements", fields{
			"source": fields{"id": meter}, "time": fmt.Sprintf("2026-03-01T%02d:00:00Z", hour), "type": "water",
			"water": fields{"used": fields{"value": hour * 9 % 20, "unit": "l"}},
		})
	}
	html = plain.text(t, meterPage+sums)
	if !strings.Contains(html, `<td>1 Mar 2026, 12:00</td><td class="r">190</td>`) || !strings.Contains(html, `href="?range=30d&amp;sum=day"`) {
		t.Errorf("no sum of the day, or another range loses it:\n%s", html)
	}
	if !strings.Contains(html, `<path class="day-sum"`) || !strings.Contains(html, `<span>0</span></div>`) {
		t.Errorf("the sum is not a bar from zero:\n%s", html)
	}
	file = regexp.MustCompile(`href="([^"]+format=csv[^"]*)"`).FindStringSubmatch(html)
	rows := plain.text(t, strings.ReplaceAll(file[1], "&amp;", "&"))
	if strings.Count(rows, "water.used") != 1 || !strings.Contains(rows, "2026-03-01T00:00:00.000Z,"+meter+",water.used,190,") {
		t.Errorf("the file does not have the sum that is shown:\n%s", rows)
	}

	// A device with much to tell has a page that is light.
	var much []fields
	for i := range 700 {
		m := fields{"source": fields{"id": id}, "time": time.Now().Add(time.Duration(i-700) * 10 * time.Hour), "type": "much"}
		for k := range maxSeries {
			m[fmt.Sprintf("much_%d", k)] = fields{"x": fields{"value": float64(i*k%97) + .125}}
		}
		much = append(much, m)
	}
	n.store(t, http.MethodPost, "/measurement/measurements", fields{"measurements": much})
	w.visit(page + "/measurements?range=1y")
	w.see("1 more series")
	w.until("charts", `document.querySelectorAll("#charts canvas").length === 12`)
	if weight := ask[int](w, weighs); weight > maxWeight {
		t.Errorf("the page weighs %d bytes", weight)
	}
}
