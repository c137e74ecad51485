package auditlog

import (
	"encoding/json"
	"strings"
	"testing"

	"dormouse/codec/platform"
)

func TestAuditSentences(t *testing.T) {
	type details = platform.AuditDetails
	for _, c := range []struct {
		activity      string
		details       details
		changes, want string
	}{
		{"device.removed", details{Name: "b"}, `{"attribute":"endpointId","previousValue":"a/b"}`,
			"deleted the device|a/b||"},
		{"devices.removed", details{Name: "7"}, ``, "deleted the devices listed in|a file||/ui/devices/import/7"},
		{"device.moved", details{Name: "meter-7"}, ``, "changed the tenant of the device|meter-7||"},
		{"device.released", details{Name: "a/b"}, ``, "released the endpoint name of|a/b||"},
		{"node.drained", details{Name: "n3"}, ``, "drained the node|n3||"},
		{"alarms.removed", details{Name: "alarms", Query: "type=leak"}, ``, "deleted alarms||type=leak|"},
		{"token.created", details{Name: "ann"}, `{"attribute":"session","newValue":true}`, "signed in|||"},
		{"token.revoked", details{Name: "ann"}, `{"attribute":"label","previousValue":"export"}`,
			"revoked the token|export||"},
		{"user.changed", details{Name: "ann"},
			`{"attribute":"enabled","previousValue":true,"newValue":false},{"attribute":"revision","newValue":2}`,
			"changed the user|ann|enabled from true to false|/ui/people/users/ann"},
		{"user.changed", details{Name: "ann"}, `{"attribute":"deviceGroups","newValue":[]}`,
			"changed the user|ann|access from all devices to no devices|/ui/people/users/ann"},
		{"user.changed", details{Name: "ann"}, `{"attribute":"deviceGroups","previousValue":["7","9"],"newValue":null}`,
			"changed the user|ann|access from groups 7, 9 to all devices|/ui/people/users/ann"},
		{"bulkOperation.created", details{Name: "3"}, `{"attribute":"operationPrototype","newValue":{"c8y_Restart":{}}}`,
			"started the bulk operation|3|c8y_Restart|/ui/bulk/3"},
		{"streetLamp.removed", details{Name: "far from home"}, ``, "deleted the street lamp|far from home||"},
	} {
		r := Record{Activity: c.activity, Details: c.details, User: "acme/admin"}
		r.Details.Address, r.Details.TokenID = "192.0.2.1", "2af3"
		if err := json.Unmarshal([]byte("["+c.changes+"]"), &r.Changes); err != nil {
			t.Fatal(err)
		}
		l := r.sentence(nil, "acme", &platform.ManagedObjectJSON{})
		got := strings.Join([]string{l.Did, l.What, l.Detail, l.Address}, "|")
		if got != c.want || l.Who != "admin" || l.From != "192.0.2.1 by token 2af3" {
			t.Errorf("%s: %+v, want %s", c.activity, l, c.want)
		}
	}
}

func TestAuditNamesMemberAndGroup(t *testing.T) {
	var r Record
	const entry = `{"activity":"child.added","dormouse_Details":{"relation":"childAssets"},"source":{"id":"7"},
		"changes":[{"attribute":"managedObject","newValue":{"id":"8","name":"meter-1"}}]}`
	if err := json.Unmarshal([]byte(entry), &r); err != nil {
		t.Fatal(err)
	}
	if l := r.sentence(nil, "acme", &platform.ManagedObjectJSON{Name: "Harbour"}); l.Did+" "+l.What != "added meter-1 to Harbour" {
		t.Errorf("%+v", l)
	}
}
