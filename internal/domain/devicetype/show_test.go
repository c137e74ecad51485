package devicetype

import (
	"encoding/json"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
)

// sameJSON compares texts whose members stand in the same order.
func sameJSON(t *testing.T, name string, got []byte, want string) {
	t.Helper()
	if !json.Valid(got) || string(got) != want {
		t.Errorf("%s:\n got %s\nwant %s", name, got, want)
	}
}

func TestAppendProtocol(t *testing.T) {
	o := pump()
	o.Resources = o.Resources[:2]
	s := NewSet(&Uploads{Objects: []*model.Object{o}, Mappings: map[Key]Mappings{key(o): Mappings{}.Set(1, event("a"))}}, nil)
	const head = `{"objectId":40000,"version":"1.0","name":"Pump","description":"Moves water","urn":"urn:oma:lwm2m:x:40000","lwm2mVersion":"1.0","multipleInstances":true,"mandatory":false,`
	sameJSON(t, "a protocol", AppendProtocol(nil, s.Protocol(40000, lwm2m.V1_0), time.UnixMilli(1769860800000), time.Time{}),
		head+`"origin":"OWN","creationTime":"2026-01-31T12:00:00.000Z","resources":[`+
			`{"id":0,"name":"Pressure","operations":"R","multipleInstances":false,"mandatory":true,"type":"Float","range":"0..10","units":"bar","description":"at the outlet"},`+
			`{"id":1,"name":"Set Point","operations":"RW","multipleInstances":false,"mandatory":false,"type":"Integer","mapping":{"event":{"type":"a","text":"a"}},"mappingOrigin":"OWN","mappingVersion":"1.0"}]}`)
	sameJSON(t, "a summary", AppendSummary(nil, s.Protocol(40000, lwm2m.V1_0), time.Time{}, time.Time{}), head+`"origin":"OWN","resourceCount":2,"mappedCount":1}`)

	changed := pump()
	changed.Resources = changed.Resources[:1]
	changed.Resources[0].Units = ""
	for name, c := range map[string]struct {
		o    *model.Object
		want string
	}{
		"the same": {o, head + `"result":"UNCHANGED"}`},
		"changed":  {changed, head + `"result":"CHANGED","changes":[{"resource":"0 \"Pressure\"","member":"units","old":"bar"},{"resource":"1 \"Set Point\"","old":"Set Point"}],"unusedMappings":[1]}`},
		"another object": {definition(3303, "1.0", "Valve"),
			`{"objectId":3303,"version":"1.0","name":"Valve","lwm2mVersion":"1.0","multipleInstances":true,"mandatory":false,"result":"CREATED","otherObject":"Temperature"}`},
	} {
		plan := s.Plan([]*model.Object{c.o})
		sameJSON(t, name, platform.Encode(plan[0].JSON()), c.want)
	}
}
