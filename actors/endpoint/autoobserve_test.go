package endpoint

import (
	"encoding/hex"
	"reflect"
	"testing"

	"dormouse/actors/observe"
	"dormouse/actors/observe/observework"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// What people have set of a path's attributes, and the device's refusals, are stored in sections of their own.
func TestPlanInTheRecord(t *testing.T) {
	r := Registration{
		Name: "a", Created: at, Settings: Settings{Format: lwm2m.FormatNone},
		Attributes: []Attributes{{Path: path(t, "/3/0/9"), Text: "pmin=5&pmax=9"}},
	}
	manual := wire.NewFields(wire.AppendText(lwm2m.AppendPath(nil, path(t, "/3/0/9")), "pmax=9&st"))
	plain := hex.EncodeToString(r.Append(nil))
	observework.ParseManualAttributes(&manual, r.Attributes)
	r.learn().observe.Alarms[0] = 7
	record := r.Append(nil)
	if got, want := hex.EncodeToString(record), plain+"1803070000"+"19110300030000000909706d61783d39267374"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if got, err := ParseRegistration(record); err != nil || !reflect.DeepEqual(got, &r) {
		t.Errorf("%+v, %v", got, err)
	}
}

// TestByItself: what the server does by itself is marked.
func TestByItself(t *testing.T) {
	r := Registration{
		Name: "a", Created: at, Settings: Settings{Format: lwm2m.FormatNone}, Looked: at,
		Observations: observe.Set{{Token: ids.Token{9}, Paths: []lwm2m.Path{path(t, "/3/0/9")}, Format: lwm2m.FormatNone, Pending: true, Auto: true}},
		Attributes:   []Attributes{{Path: path(t, "/3/0/9"), Text: "pmin=5", Pending: true, Auto: true}},
	}
	record := r.Append(nil)
	if got, want := hex.EncodeToString(record), "010109f4dbd8efb268016100020b00000000000000000000000715060900000000000000ffff00000103000300000009080f030300030000000906706d696e3d351406f4dbd8efb268"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if got, err := ParseRegistration(record); err != nil || !reflect.DeepEqual(got, &r) {
		t.Errorf("%+v, %v", got, err)
	}
}
