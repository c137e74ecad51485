package devicetype

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
)

const temperature = `{"measurement":{"type":"c8y_T","series":"c8y_T.T","unit":"C"}}`

// Every notation of a value, and the measurement or alarm that it becomes.
func TestNotations(t *testing.T) {
	d := device(t, `{"20":`+temperature+`}`)
	const bad = "alarm c8y_LWM2MMappingFailed_/40000/0/20 ACTIVE MAJOR x1"
	for _, c := range []struct {
		value lwm2m.Value
		want  string // the number, "" for the alarm
	}{
		{lwm2m.Boolean(true), "1"}, {lwm2m.Boolean(false), "0"}, {lwm2m.Integer(-7), "-7"}, {lwm2m.Integer(9007199254740993), "9007199254740993"},
		{lwm2m.Unsigned(18446744073709551615), "18446744073709551615"}, {lwm2m.Float(21.5), "21.5"}, {lwm2m.Time(noon.Unix()), "1769860800"},
		{lwm2m.String("2026-01-31T12:00:00Z"), "1769860800"}, {lwm2m.String("21.50"), "21.5"}, {lwm2m.String("1.23E10"), "12300000000"}, {lwm2m.String("3.57e+5"), "357000"},
		{lwm2m.String("9.8e-4"), "0.00098"}, {lwm2m.String("00001234"), "1234"}, {lwm2m.String("-010"), "-10"}, {lwm2m.String("0x1F"), "31"}, {lwm2m.String("-0X1f"), "-31"},
		{lwm2m.String("029"), "29"}, {lwm2m.String("warm"), ""}, {lwm2m.String(""), ""}, {lwm2m.Opaque([]byte{1}), ""}, {lwm2m.Link(lwm2m.Objlnk{Object: 3}), ""}, {lwm2m.Value{}, ""},
	} {
		want := bad
		if c.want != "" {
			want = "measurement c8y_T c8y_T.T=" + c.want + "C"
		}
		var out MappingResult
		Map(noon, d, []lwm2m.Node{{Path: lwm2m.NewPath(40000, 0, 20), Value: c.value}}, MappingState{}, &out)
		expect(t, c.value.Kind().String()+" "+c.value.String(), &out, want)
		if len(out.Values) != 1 || out.Values[0].Value != c.value {
			t.Errorf("%v is kept as %v", c.value, out.Values)
		}
	}
}

// When the measurements of a message are from.
func TestTimes(t *testing.T) {
	const all = `{"0":` + temperature + `,"1":{"measurement":{"type":"c8y_T","series":"c8y_T.H","unit":"%"}},"2":{"event":{"type":"e","text":"E"}}}`
	for _, c := range []struct{ name, message, server, device string }{
		{"no time", "/40000/0/0=1", "measurement c8y_T c8y_T.T=1C", "measurement c8y_T c8y_T.T=1C"},
		{"a stamp of its own", "/40000/0/0=1@-60", "measurement c8y_T c8y_T.T=1C at -1m0s", "measurement c8y_T c8y_T.T=1C at -1m0s"},
		{"an absolute stamp", "/40000/0/0=1@1769857200", "measurement c8y_T c8y_T.T=1C at -1h0m0s", "measurement c8y_T c8y_T.T=1C at -1h0m0s"},
		{"a clock a minute ahead", "/40000/0/0=1@1769860860", "measurement c8y_T c8y_T.T=1C at 1m0s", "measurement c8y_T c8y_T.T=1C at 1m0s"},
		{"a clock an hour ahead", "/40000/0/0=1@1769864400", "measurement c8y_T c8y_T.T=1C device 1h0m0s", "measurement c8y_T c8y_T.T=1C at 1h0m0s"},
		{"an uptime", "/40000/0/0=1@60", "measurement c8y_T c8y_T.T=1C device 1m0s", "measurement c8y_T c8y_T.T=1C at 1m0s"},
		{
			"a history of uptimes", "/40000/0/0=1@3600 /40000/0/0=2@7200",
			"measurement c8y_T c8y_T.T=1C device 1h0m0s\n measurement c8y_T c8y_T.T=2C device 2h0m0s",
			"measurement c8y_T c8y_T.T=1C at 1h0m0s\n measurement c8y_T c8y_T.T=2C at 2h0m0s",
		},
		{"last year", "/40000/0/0=1@1738324800", "measurement c8y_T c8y_T.T=1C device -8760h0m0s", "measurement c8y_T c8y_T.T=1C at -8760h0m0s"},
		{
			"the instance's time, behind the value", "/40000/0/0=1 /40000/0/2=1 /40000/0/5518=1769860500 /40000/0/6050=0.25 /40000/1/0=2",
			"measurement c8y_T c8y_T.T=1C device -4m59.75s\n measurement c8y_T c8y_T.T_1=2C\n event e \"E\" device -4m59.75s",
			"measurement c8y_T c8y_T.T=1C at -4m59.75s\n measurement c8y_T c8y_T.T_1=2C\n event e \"E\" at -4m59.75s",
		},
		{"both", "/40000/0/0=1@-60 /40000/0/5518=1769860500", "measurement c8y_T c8y_T.T=1C at -1m0s", "measurement c8y_T c8y_T.T=1C at -1m0s"},
		{
			"a history, the newest first", "/40000/0/0=3@-10 /40000/0/0=2@-20 /40000/0/0=1@-30",
			"measurement c8y_T c8y_T.T=1C at -30s\n measurement c8y_T c8y_T.T=2C at -20s\n measurement c8y_T c8y_T.T=3C at -10s",
			"measurement c8y_T c8y_T.T=1C at -30s\n measurement c8y_T c8y_T.T=2C at -20s\n measurement c8y_T c8y_T.T=3C at -10s",
		},
		{
			"two histories", "/40000/0/0=1@-20 /40000/0/1=50@-20 /40000/0/0=2@-10 /40000/0/1=60@-10",
			"measurement c8y_T c8y_T.T=1C c8y_T.H=50% at -20s\n measurement c8y_T c8y_T.T=2C c8y_T.H=60% at -10s",
			"measurement c8y_T c8y_T.T=1C c8y_T.H=50% at -20s\n measurement c8y_T c8y_T.T=2C c8y_T.H=60% at -10s",
		},
		{"a clock that was never set", "/40000/0/0=1@300000000", "measurement c8y_T c8y_T.T=1C device -408294h40m0s", "measurement c8y_T c8y_T.T=1C device -408294h40m0s"},
		{"a time before 1970", "/40000/0/0=1@-2000000000", "measurement c8y_T c8y_T.T=1C", "measurement c8y_T c8y_T.T=1C"},
		{"a clock two days ahead", "/40000/0/0=1@172800", "measurement c8y_T c8y_T.T=1C device 48h0m0s", "measurement c8y_T c8y_T.T=1C device 48h0m0s"},
	} {
		d := device(t, all)
		var out MappingResult
		Map(noon, d, nodes(t, c.message), MappingState{}, &out)
		expect(t, c.name+", server's clock", &out, c.server)
		d.DeviceTime = true
		Map(noon, d, nodes(t, c.message), MappingState{}, &out)
		expect(t, c.name+", device's clock", &out, c.device)
	}
}

// Values join in one measurement where type and time agree.
func TestGroups(t *testing.T) {
	m := func(type_, series string) string {
		return `{"measurement":{"type":"` + type_ + `","series":"` + series + `"}}`
	}
	d := device(t, `{"0":`+m("a", "f.x")+`,"1":`+m("a", "f.y")+`,"2":`+m("a", "g.x")+`,"3":`+m("b", "f.x")+`}`)
	for _, c := range []struct{ message, want string }{
		{"/40000/0/0=1 /40000/0/1=2 /40000/0/2=3 /40000/0/3=4", "measurement a f.x=1 f.y=2 g.x=3\n measurement b f.x=4"},
		{"/40000/0/0=1 /40000/1/0=2 /40000/1/1=3", "measurement a f.x=1\n measurement a f.x_1=2 f.y=3"},
		{"/40000/0/0/0=1 /40000/0/0/1=2", "measurement a f.x=1\n measurement a f.x_0_1=2"},
	} {
		var out MappingResult
		Map(noon, d, nodes(t, c.message), MappingState{}, &out)
		expect(t, c.message, &out, c.want)
	}
	// The same with more measurements than are looked through.
	d = device(t, `{"0":`+m("a", "f.x")+`,"1":`+m("a", "f.y")+`}`)
	var first, second, want strings.Builder
	for i := range 100 {
		at, stamp := time.Duration(i-100)*time.Second, strconv.Itoa(i-100)
		first.WriteString(" /40000/0/0=1@" + stamp)
		second.WriteString(" /40000/0/1=2@" + stamp)
		want.WriteString("measurement a f.x=1 f.y=2 at " + at.String() + "\n")
	}
	var out MappingResult
	Map(noon, d, nodes(t, first.String()+second.String()), MappingState{}, &out)
	expect(t, "a long history", &out, want.String())
}

func TestEmptyValues(t *testing.T) {
	const what = `"event":{"type":"e","text":"E"},"customActions":["device:updateSerialNumber"]`
	d := device(t, `{"10":{`+what+`},"11":{`+what+`,"ignoreEmptyValues":true}}`)
	for message, want := range map[string]string{
		"/40000/0/10='":  "event e \"E\"\n change c8y_Hardware.serialNumber \"\"",
		"/40000/0/10=":   "event e \"E\"\n change c8y_Hardware.serialNumber \"\"",
		"/40000/0/11='":  "",
		"/40000/0/11=":   "",
		"/40000/0/11='a": "event e \"E\"\n change c8y_Hardware.serialNumber \"a\"",
		"/40000/0=":      "",
	} {
		var out MappingResult
		Map(noon, d, nodes(t, message), MappingState{}, &out)
		expect(t, message, &out, want)
	}
}

// The objects that need no upload.
func TestMappingBuiltIn(t *testing.T) {
	last := known(map[string]lwm2m.Value{"/6/0/0": lwm2m.Float(52.5), "/6/0/1": lwm2m.Float(13.25), "/6/0/2": lwm2m.String("34")})
	for _, c := range []struct{ name, message, want string }{
		{"manufacturer", "/3/0/0='Acme_Inc.", `change c8y_Hardware.manufacturer "Acme Inc."`},
		{"device", "/3/0/0='Acme /3/0/1='M1 /3/0/2='007 /3/0/3='1.2 /3/0/9=80", "change c8y_Hardware.manufacturer \"Acme\"\n change c8y_Hardware.model \"M1\"\n change c8y_Hardware.serialNumber \"007\"\n change c8y_Hardware.revision \"1.2\""},
		{"the version of the hardware", "/3/0/18='C", `change c8y_Hardware.hardwareVersion "C"`},
		{"an empty text says nothing", "/3/0/0=' /5/0/6='", ""},
		{"cell", "/4/0/8=4711 /4/0/9=1 /4/0/10=262", "change c8y_Mobile.cellId \"4711\"\n change c8y_Mobile.mnc \"1\"\n change c8y_Mobile.mcc \"262\""},
		{"signal", "/4/0/2=-85", "measurement c8y_SignalStrength rssi.rssi=-85dBm"},
		{"the package that it holds is not its firmware", "/5/0/6='app /5/0/7='1.0", ""},
		{"position", "/6/0/0=48.1 /6/0/1='011.5 /6/0/2=519.0 /6/0/5=1769860500",
			"event c8y_LocationUpdate \"Location updated\"{\"lat\":48.1,\"lng\":11.5,\"alt\":519} device -5m0s\n change c8y_Position {\"lat\":48.1,\"lng\":11.5,\"alt\":519}"},
		{"half a position", "/6/0/0=48.1", "event c8y_LocationUpdate \"Location updated\"{\"lat\":48.1,\"lng\":13.25,\"alt\":34}\n change c8y_Position {\"lat\":48.1,\"lng\":13.25,\"alt\":34}"},
		{"a track", "/6/0/0=1.5@-20 /6/0/1=2.5@-20 /6/0/0=3.5@-10 /6/0/1=4.5@-10",
			"event c8y_LocationUpdate \"Location updated\"{\"lat\":1.5,\"lng\":2.5,\"alt\":34} at -20s\n event c8y_LocationUpdate \"Location updated\"{\"lat\":3.5,\"lng\":4.5,\"alt\":34} at -10s\n change c8y_Position {\"lat\":3.5,\"lng\":4.5,\"alt\":34}"},
		{"no position", "/6/0/0=91.5", "alarm c8y_LWM2MMappingFailed_/6/0/0 ACTIVE MAJOR x1"},
		{"bytes of another type", "/6/0/0=2.1e-52", "alarm c8y_LWM2MMappingFailed_/6/0/0 ACTIVE MAJOR x1"},
		{"radius", "/6/0/3=5", ""},
		{"another instance", "/4/1/2=-85 /6/1/0=1.5", ""},
	} {
		d := device(t, `{}`)
		d.Last = last
		var out MappingResult
		Map(noon, d, nodes(t, c.message), MappingState{}, &out)
		expect(t, c.name, &out, c.want)
		d.BuiltInOff = true
		Map(noon, d, nodes(t, c.message), MappingState{}, &out)
		if show(&out) != "" {
			t.Errorf("%s, switched off: %s", c.name, show(&out))
		}
	}
	var out MappingResult
	Map(noon, device(t, `{}`), nodes(t, "/6/0/0=48.1"), MappingState{}, &out)
	expect(t, "a latitude alone", &out, "")
}

func TestActions(t *testing.T) {
	d := device(t, `{"10":{"customActions":["device:updateManufacturer","device:updateModelNumber","device:updateFirmwareVersion","connectivity:updateCellId","connectivity:updateSmnc","connectivity:updateSmcc"]},
		"0":{"customActions":["connectivity:updateRssi",{"decoder":"d1"},{"decoder":"d2"}]}}`)
	var out MappingResult
	Map(noon, d, nodes(t, "/40000/0/10='x /40000/0/0=-70"), MappingState{}, &out)
	expect(t, "actions", &out, `measurement c8y_SignalStrength rssi.rssi=-70dBm
		change name "LWM2M x ep1"
		change c8y_Hardware.model "x"
		change c8y_Hardware.revision "x"
		change c8y_Mobile.cellId "x"
		change c8y_Mobile.mnc "x"
		change c8y_Mobile.mcc "x"
		job d1 /40000/0/0 ffffffffffffffba
		job d2 /40000/0/0 ffffffffffffffba`)
	const other = `{"resourcePath":"/40000/0/0","objectResourcePath_/40000/0/0":{},"device!Name":"a","device!c8y_Mobile":{"mcc":"262"}}`
	if got := string(out.Measurements[0].AppendOther(nil, "a", []byte(`{"mcc":"262"}`))); got != other {
		t.Errorf("further members: %s", got)
	}
	// A built-in action that is mapped as well happens once.
	s := NewSet(&Uploads{Mappings: map[Key]Mappings{{Object: 4, Version: lwm2m.V1_0}: Mappings{}.Set(2, Mapping{Actions: []Action{{Name: UpdateRssi}}})}}, nil)
	for _, off := range []bool{false, true} {
		Map(noon, &Device{Protocols: s, BuiltInOff: off}, nodes(t, "/4/0/2=-70"), MappingState{}, &out)
		expect(t, "mapped and built in", &out, "measurement c8y_SignalStrength rssi.rssi=-70dBm")
	}
}

// The bytes that decoders get.
func TestDecoderBytes(t *testing.T) {
	d := device(t, `{"20":{"customActions":[{"decoder":"d"}]}}`)
	for _, c := range []struct {
		v    lwm2m.Value
		want string
	}{
		{lwm2m.Opaque([]byte{0xca, 0xfe}), "cafe"}, {lwm2m.Integer(-2), "fffffffffffffffe"}, {lwm2m.Unsigned(258), "0000000000000102"}, {lwm2m.Float(1.5), "3ff8000000000000"},
		{lwm2m.Time(1769860800), "0000019c13ec9e00"}, {lwm2m.Boolean(true), "01"}, {lwm2m.Boolean(false), "00"}, {lwm2m.String("ab"), "6162"},
		{lwm2m.Corelnk("</3>"), "3c2f333e"}, {lwm2m.Link(lwm2m.Objlnk{Object: 66, Instance: 1}), "36363a31"}, {lwm2m.Value{}, ""},
	} {
		var out MappingResult
		Map(noon, d, []lwm2m.Node{{Path: lwm2m.NewPath(40000, 0, 20, 3), Value: c.v}}, MappingState{}, &out)
		expect(t, c.v.Kind().String(), &out, strings.TrimSpace("job d /40000/0/20/3 "+c.want))
	}
}

// The newest value of each resource, and what it is ordered by.
func TestLastValues(t *testing.T) {
	d := device(t, `{}`)
	for _, c := range []struct{ name, message, value, order, device string }{
		{"one", "/40000/0/0=1", "1", "0s", ""},
		{"stamped", "/40000/0/0=1@-60", "1", "-1m0s", "-1m0s"},
		{"from the future", "/40000/0/0=1@60", "1", "0s", "1m0s"},
		{"from long ago, by a clock that was never set", "/40000/0/0=1@300000000", "1", "0s", "-408294h40m0s"},
		{"no time means now", "/40000/0/0=8 /40000/0/0=9@1600000000", "8", "0s", ""},
		{"a history", "/40000/0/0=3@-10 /40000/0/0=2@-20", "3", "-10s", "-10s"},
		{"twice without time", "/40000/0/0=1 /40000/0/0=2", "2", "0s", ""},
	} {
		var out MappingResult
		Map(noon, d, nodes(t, c.message), MappingState{}, &out)
		if len(out.Values) != 1 {
			t.Errorf("%s: %d values", c.name, len(out.Values))
			continue
		}
		v, device := out.Values[0], ""
		if !v.Device.IsZero() {
			device = v.Device.Sub(noon).String()
		}
		if v.Value.String() != c.value || v.Order.Sub(noon).String() != c.order || device != c.device {
			t.Errorf("%s: %v of %s, device %q", c.name, v.Value, v.Order.Sub(noon), device)
		}
	}
}
