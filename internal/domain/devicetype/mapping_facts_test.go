package devicetype

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
)

func TestUnsetValues(t *testing.T) {
	for message, want := range map[string]string{
		"/4/0/2=0 /4/0/8=0 /4/0/9=0 /4/0/10=0":                 "",
		"/4/0/2=255 /4/0/8=4294967295 /4/0/9=65535 /4/0/10=-1": "",
		"/4/0/8=NaN":                                  "",
		"/4/0/2=99 /4/0/8=-1":                         "",
		"/4/0/2=-32768 /4/0/10=0 /4/0/9=0":            "",
		"/4/0/9=0 /4/0/10=460":                        "change c8y_Mobile.mnc \"0\"\n change c8y_Mobile.mcc \"460\"",
		"/4/0/2=-140 /4/0/8=268435455":                "measurement c8y_SignalStrength rssi.rssi=-140dBm\n change c8y_Mobile.cellId \"268435455\"",
		"/6/0/0=0 /6/0/1=0 /6/0/2=0 /6/0/5=0":         "",
		"/6/0/0=NaN /6/0/1=NaN":                       "",
		"/6/0/0=0":                                    "",
		"/6/0/0=91 /6/0/1=10":                         "alarm c8y_LWM2MMappingFailed_/6/0/0 ACTIVE MAJOR x1",
		"/6/0/0=0 /6/0/1=10.119999885559082 /6/0/5=0": "event c8y_LocationUpdate \"Location updated\"{\"lat\":0,\"lng\":10.12}\n change c8y_Position {\"lat\":0,\"lng\":10.12}",
	} {
		d := device(t, `{}`)
		d.Last = known(map[string]lwm2m.Value{"/6/0/0": lwm2m.Float(52.5), "/6/0/1": lwm2m.Float(13.25)})
		var out MappingResult
		Map(noon, d, nodes(t, message), MappingState{}, &out)
		expect(t, message, &out, want)
	}
}

func TestUnitFromDevice(t *testing.T) {
	d := device(t, `{"0":{"measurement":{"type":"t","series":"f.T{instance}","unit":"?","unitFromDevice":true}}}`)
	d.Last = known(map[string]lwm2m.Value{"/40000/0/5701": lwm2m.String("Cel")})
	d.Old = func(p lwm2m.Path, at time.Time) bool { return p.Instance() == 0 && at.Before(noon.Add(-time.Minute)) }
	for message, want := range map[string]string{
		"/40000/0/0=1 /40000/1/0=2":                                     "Cel ?",
		"/40000/0/0=1 /40000/1/0=2 /40000/1/5701='K":                    "Cel K",
		"/40000/0/0=1@-30 /40000/0/5701='K":                             "K",
		"/40000/0/0=1@-30 /40000/0/5701='K@-20 /40000/0/0=2":            "Cel K",
		"/40000/0/0=1@-90 /40000/0/5701='K@-90 /40000/0/0=2":            "K Cel",
		"/40000/1/0=1 /40000/1/5701='K\x00":                             "K",
		"/40000/1/0=1 /40000/1/5701='\x1b[0m":                           "?",
		"/40000/1/0=1 /40000/1/5701='" + strings.Repeat("m", MaxUnit+1): "?",
	} {
		var out MappingResult
		Map(noon, d, nodes(t, message), MappingState{}, &out)
		var units []string
		for _, x := range out.Measurements {
			units = append(units, x.Shape.Series[0].Unit)
		}
		if got := strings.Join(units, " "); got != want || len(out.Alarms) > 0 {
			t.Errorf("%q: units %q, want %q; alarms %v", message, got, want, out.Alarms)
		}
	}
}

// A history may have a timestamp resource for each reading, and no SenML times.
func TestHistoryWithTimestampResources(t *testing.T) {
	first, second := fmt.Sprint(" /40000/0/5518=", noon.Unix()-20), fmt.Sprint(" /40000/0/5518=", noon.Unix()-10)
	const one, two, other = " /40000/0/0=1", " /40000/0/0=2", " /40000/0/1=3"
	const both = "measurement c8y_T c8y_T.T=1C at -20s\n measurement c8y_T c8y_T.T=2C at -10s"
	for message, want := range map[string]string{
		one + first + two + second:         both,
		second + two + first + one:         both,
		one + two + first + second:         both,
		one + first + other + two + second: both + "\n event e \"E\" at -10s",
		first + one + other + second + two: both + "\n event e \"E\" at -20s",
	} {
		var out MappingResult
		Map(noon, device(t, `{"0":`+temperature+`,"1":{"event":{"type":"e","text":"E"}}}`), nodes(t, message), MappingState{}, &out)
		expect(t, message, &out, want)
	}
}

func TestValueBeyondRetentionIsStillOld(t *testing.T) {
	d := device(t, `{"0":`+alarm("hot", "ACTIVE", "")+`}`)
	d.Oldest, d.Old = noon.Add(-time.Minute), func(lwm2m.Path, time.Time) bool { return true }
	run(t, "older than what is kept", d, step{"/40000/0/0=1@-90 /3/0/2='old@-90", "", ""})
}

func TestAlarmForEachInstance(t *testing.T) {
	run(t, "a type with the instance", device(t, `{"0":`+alarm("hot{instance}", "ACTIVE", `,"when":{"type":"number","rule":"greater","value":"8"}`)+`}`),
		step{"/40000/0/0=9 /40000/1/0=9", "alarm hot0 ACTIVE MAJOR x1\n alarm hot1 ACTIVE MAJOR x1", "hot0 /40000/0/0, hot1 /40000/1/0"},
		step{"/40000/0/0=1", "alarm hot0 CLEARED x1", "hot1 /40000/1/0"})
}

// The older values of a history use up their budget, and an alarm says so. The newest is judged.
func TestWorkOfRulesIsBounded(t *testing.T) {
	d := device(t, `{"10":`+alarm("word", "ACTIVE", `,"when":{"type":"regex","rule":"matches","value":"b{1000}|a+"}`)+`}`)
	var message strings.Builder
	for i := range 9 {
		fmt.Fprintf(&message, "/40000/0/10='%s@%d ", strings.Repeat("c", 1000), i-10)
	}
	run(t, "long texts", d, step{message.String() + "/40000/0/10='" + strings.Repeat("a", 1000),
		"alarm c8y_LWM2MMappingFailed_/40000/0/10 ACTIVE MAJOR x5 at -2s\n alarm word ACTIVE MAJOR x1", "failed /40000/0/10, word /40000/0/10"})
}
