package cli

import (
	"encoding/json"
	"testing"
)

func TestAListedObjectIgnoresTheFragmentsOfUsers(t *testing.T) {
	const device = `{"id":"7","name":"Mill \"Lane\"","Name":"other","site":{"id":"8","c8y_IsDeviceGroup":{}},"lwm2mEndpoint":"m1",` +
		`"c8y_Availability":"broken","c8y_LwM2MRegistration":{"securityMode":"PSK","suspended":true,"objects":["/3/0"]}}`
	const group = `{"id":"9","c8y_IsDynamicGroup":{},"c8y_DeviceQueryString":"type eq 'water'"}`
	var objects []listedObject
	err := json.Unmarshal([]byte("["+device+","+group+"]"), &objects)
	if err != nil {
		t.Fatal(err)
	}
	d := &objects[0]
	if d.id != "7" || d.name != `Mill "Lane"` || d.endpoint != "m1" || d.isStaticGroup || string(d.raw) != device {
		t.Errorf("the device is %+v", d)
	}
	if d.registration.SecurityMode != "PSK" || deviceState(d) != "suspended" || lastContact(d.availability) != "never" {
		t.Errorf("the state of the device is %+v", d)
	}
	if g := objects[1]; !g.isDynamicGroup || g.groupQuery != "type eq 'water'" || g.endpoint != "" {
		t.Errorf("the group is %+v", g)
	}
}
