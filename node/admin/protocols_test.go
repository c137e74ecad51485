package admin_test

import (
	"bytes"
	"compress/gzip"
	"strings"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/service/devicetypes/devicetypestest"
)

// TestUploadOfProtocols: a definition file comes as a body, compressed or not, or in a form,
// and a long one is refused whatever its length is said to be.
func TestUploadOfProtocols(t *testing.T) {
	w := newWorld(t, func(o *admin.Options) { o.Protocols = devicetypestest.New() })
	const path = api.ProtocolsPath
	dry := path + "?dryRun=true"
	w.want(200, "POST", dry, devicetypestest.Pump)
	var small bytes.Buffer
	z := gzip.NewWriter(&small)
	_, _ = z.Write([]byte(devicetypestest.Pump))
	_ = z.Close()
	w.want(200, "POST", dry, small.String(), "Content-Encoding: gzip")
	content, header := form(t, "{}", "pump.xml", "text/xml", devicetypestest.Pump, true)
	w.want(200, "POST", dry, content, header)
	twice := strings.TrimSuffix(strings.TrimSpace(content), "--") + "\r\n" + content[strings.Index(content, "Content-Disposition"):]
	if r := w.want(400, "POST", dry, twice, header); !strings.Contains(r.body, "several files") {
		t.Errorf("two files: %s", r.body)
	}
	w.want(404, "GET", path+"/40000", "")

	long := strings.Repeat(" ", 4<<20) + devicetypestest.Pump
	w.want(413, "POST", path, long)
	small.Reset()
	z.Reset(&small)
	_, _ = z.Write([]byte(long))
	_ = z.Close()
	w.want(413, "POST", path, small.String(), "Content-Encoding: gzip")

	if r := w.want(201, "POST", path, devicetypestest.Pump); !strings.HasSuffix(r.header.Get("Location"), "/40000?version=1.0") {
		t.Errorf("it is at %s", r.header.Get("Location"))
	}
	other := strings.NewReplacer("<Name>Pump<", "<Name>Valve<", ">Pressure<", ">Angle<", ">Set Point<", ">Torque<").Replace(devicetypestest.Pump)
	w.want(409, "POST", path, other)
	w.want(201, "POST", path+"?replace=true", other)
	w.want(400, "GET", path+"/40000?version=1", "")
	w.want(404, "GET", path+"/40000?version=1.1", "")
	w.want(404, "GET", path+"/pump", "")
	w.want(400, "DELETE", path+"/40000?versoin=1.0", "")
	w.want(204, "DELETE", path+"/40000?version=1.0", "")
}

// A trial shows what a mapping that is not stored would make of values. The refusal of a faulty
// file lists each fault with its place.
func TestTrial(t *testing.T) {
	w := newWorld(t, func(o *admin.Options) { o.Protocols = devicetypestest.New() })
	const path = api.ProtocolsPath
	w.want(201, "POST", path, devicetypestest.Pump)
	const trial = path + "/40000/resources/2/trial"
	const mapping = `{"mapping":{"measurement":{"type":"Pump","series":"P","unit":"bar"},"alarm":{"severity":"MAJOR","type":"high","status":"ACTIVE","text":"High","when":{"type":"number","rule":"greater","value":5}},` +
		`"validation":[[{"type":"number","rule":"lowerOrEqual","value":9}]]},"value":"`
	for value, want := range map[string]string{
		"4.5": `{"values":[{"value":4.5,"becomes":[{"kind":"MEASUREMENT","type":"Pump","series":"Pump.P","value":4.5,"unit":"bar"}]}]}`,
		"9.5": `{"values":[{"value":9.5,"refused":"the value 9.5 breaks the validation rule: number lower than or equal to \"9\"","becomes":[{"kind":"MEASUREMENT","type":"Pump","series":"Pump.P","value":9.5,"unit":"bar"},{"kind":"ALARM","type":"high","severity":"MAJOR","status":"ACTIVE","text":"High"}]}]}`,
		"hot": `{"values":[{"value":"hot","refused":"\"hot\" is not a decimal number","becomes":[]}]}`,
	} {
		if got := w.want(200, "POST", trial, mapping+value+`"}`).body; got != want {
			t.Errorf("%s:\n got %s\nwant %s", value, got, want)
		}
	}
	if got := w.want(200, "POST", trial, `{"value":"1"}`).body; got != `{"values":[{"value":1,"becomes":[]}]}` {
		t.Errorf("without a mapping: %s", got)
	}
	w.want(422, "POST", trial, `{"mapping":{"event":{}}}`)
	w.want(404, "POST", path+"/40000/resources/9/trial", `{}`)
	w.want(404, "POST", trial, `{"devices":["nobody"]}`)

	faulty := strings.NewReplacer("<Type>Float<", "<Type>Flaot<", `ID="2"`, `ID="two"`).Replace(devicetypestest.Pump)
	if r := w.want(422, "POST", path+"?dryRun=true", faulty); !strings.Contains(r.body, `"faults":[{"line":`) {
		t.Errorf("a faulty file: %s", r.body)
	}
}
