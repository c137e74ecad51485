package devicetype

import (
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
)

func TestListing(t *testing.T) {
	listed := Listing(model.Core(), 4, lwm2m.V1_0)
	listed.Instances = []uint16{0}
	got := string(platform.Encode(listed.JSON(true)))
	if !strings.HasPrefix(got, `{"objectId":4,"version":"1.0","instances":[0],"name":"Connectivity Monitoring","urn":"urn:oma:lwm2m:oma:4","multipleInstances":false,"resources":[{"id":0,`) {
		t.Error(got)
	}
	if newer := listed.Definition.Resource(11); newer != nil || !strings.Contains(got, `"id":11,`) {
		t.Errorf("a resource of a later version is missing: %s", got)
	}
	unknown := Listing(model.Core(), 33456, lwm2m.V1_0)
	if got := string(platform.Encode(unknown.JSON(true))); got != `{"objectId":33456,"version":"1.0","instances":[]}` {
		t.Error(got)
	}
}
