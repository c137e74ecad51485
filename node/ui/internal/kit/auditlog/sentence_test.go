package auditlog

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestAuditSentences(t *testing.T) {
	const agent = "/service/lwm2m-agent"
	for _, c := range []struct{ activity, text, changes, want string }{
		{"device.removed", agent + "/deviceRegistration/a/b", `{"attribute":"endpointId","previousValue":"a/b"}`, "deleted the device|a/b||"},
		{"devices.removed", "/devicecontrol/operations/7", ``, "deleted the devices listed in|a file||/ui/devices/import/7"},
		{"device.moved", agent + "/devices/meter-7/move", ``, "changed the tenant of the device|meter-7||"},
		{"device.released", agent + "/devices/a%2Fb/release", ``, "released the endpoint name of|a/b||"},
		{"node.drained", "/cluster/nodes/n3/drain", ``, "drained the node|n3||"},
		{"alarms.removed", "/alarm/alarms?type=leak", ``, "deleted alarms||type=leak|"},
		{"token.created", "user/ann", `{"attribute":"session","newValue":true}`, "signed in|||"},
		{"token.revoked", "user/ann", `{"attribute":"label","previousValue":"export"}`, "revoked the token|export||"},
		{"user.changed", "user/ann", `{"attribute":"enabled","previousValue":true,"newValue":false},{"attribute":"revision","newValue":2}`,
			"changed the user|ann|enabled from true to false|/ui/people/users/ann"},
		{"bulkOperation.created", "/devicecontrol/bulkoperations/3", `{"attribute":"operationPrototype","newValue":{"c8y_Restart":{}}}`,
			"started the bulk operation|3|c8y_Restart|/ui/bulk/3"},
		{"streetLamp.removed", "streetLamp/far from home", ``, "deleted the street lamp|far from home||"},
	} {
		r := Record{Activity: c.activity, Text: c.text + " from 192.0.2.1", User: "acme/admin"}
		if err := json.Unmarshal([]byte("["+c.changes+"]"), &r.Changes); err != nil {
			t.Fatal(err)
		}
		l := r.sentence(nil, "acme", &auditedObject{})
		if got := strings.Join([]string{l.Did, l.What, l.Detail, l.Address}, "|"); got != c.want || l.Who != "admin" || l.From != "192.0.2.1" {
			t.Errorf("%s: %+v, want %s", c.activity, l, c.want)
		}
	}
}

func TestAuditNamesMemberAndGroup(t *testing.T) {
	var r Record
	const entry = `{"activity":"child.added","text":"/inventory/managedObjects/7/childAssets","source":{"id":"7"},
		"changes":[{"attribute":"managedObject","newValue":{"id":"8","name":"meter-1"}}]}`
	if err := json.Unmarshal([]byte(entry), &r); err != nil {
		t.Fatal(err)
	}
	if l := r.sentence(nil, "acme", &auditedObject{Name: "Harbour"}); l.Did+" "+l.What != "added meter-1 to Harbour" {
		t.Errorf("%+v", l)
	}
}
