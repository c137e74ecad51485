package telemetry

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/series"
)

func TestImportArgumentsAreGolden(t *testing.T) {
	shape := series.Shape{Type: "t", Series: []series.Series{{Fragment: "f", Name: "n"}}}
	args := importArgs{7, ImportOptions{Mode: history.Fill, Notify: true}, importedHistory{
		{Shape: shape, Time: time.UnixMilli(5), Values: []series.Number{series.Int(1)}},
		{Shape: shape, Time: time.UnixMilli(6), Values: []series.Number{series.Int(2)}, Device: time.UnixMilli(3), Other: []byte("{}")},
	}}
	const want = `{"device":7,"mode":2,"notify":true,"history":{"shapes":["AQF0AQFmAW4AAA=="],"rows":"BQIIFAEGCwJ7fQYo"}}`
	if got, err := json.Marshal(args); err != nil || string(got) != want {
		t.Errorf("encoded as %s, %v", got, err)
	}
	var parsed importArgs
	if err := json.Unmarshal([]byte(want), &parsed); err != nil || !reflect.DeepEqual(parsed, args) {
		t.Errorf("parsed as %+v, %v", parsed, err)
	}
}
