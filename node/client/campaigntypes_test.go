package client_test

import (
	"reflect"
	"strings"
	"testing"

	"dormouse/node/client"
	"dormouse/node/service/campaigns/rollout"
)

// jsonMembers adds the path of each member that a type has in JSON, with the kind of its value.
func jsonMembers(t reflect.Type, path string, to map[string]reflect.Kind) map[string]reflect.Kind {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if to[path] = t.Kind(); t.Kind() != reflect.Struct || t == reflect.TypeFor[rollout.Plan]() {
		return to
	}
	for f := range t.Fields() {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); f.Anonymous {
			jsonMembers(f.Type, path, to)
		} else if f.IsExported() && name != "-" && name != "plan" && path+name != "self" && !(path == "" && name == "name") {
			jsonMembers(f.Type, path+"."+name, to)
		}
	}
	return to
}

// The client may not import the server's types. So this test keeps its own from falling behind.
// It leaves out the members of the plan, which the client passes on as JSON.
func TestCampaignTypesHaveTheServersMembers(t *testing.T) {
	for ours, theirs := range map[reflect.Type]reflect.Type{
		reflect.TypeFor[client.Campaign]():        reflect.TypeFor[rollout.Campaign](),
		reflect.TypeFor[client.CampaignPreview](): reflect.TypeFor[rollout.Preview](),
		reflect.TypeFor[client.CampaignDevice]():  reflect.TypeFor[rollout.Device](),
	} {
		got, want := jsonMembers(ours, "", map[string]reflect.Kind{}), jsonMembers(theirs, "", map[string]reflect.Kind{})
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%v has\n%v, the server has\n%v", ours, got, want)
		}
	}
}

func TestCampaignHasItsOptionalMembers(t *testing.T) {
	var c client.Campaign
	err := c.UnmarshalJSON([]byte(`{"nextWave":2,"waitsForPerson":true,"pause":{"kind":"person"},"startTime":"2027-03-01T12:00:00Z"}`))
	if err != nil || c.NextWave != 2 || !c.WaitsForPerson || c.Pause == nil || c.Started.IsZero() {
		t.Errorf("%+v, %v", c, err)
	}
}
