package profile

import (
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

func TestExcluded(t *testing.T) {
	own := model.Core().With(&model.Object{ID: 33000, Resources: []model.Resource{
		{ID: 1, Name: "Modem firmware URL", Type: lwm2m.KindString}, {ID: 2, Name: "SIM PIN", Type: lwm2m.KindString}, {ID: 3, Name: "Output pin", Type: lwm2m.KindString},
	}})
	for text, want := range map[string]bool{
		"/33629/1/1": true, "/33629/0/11": false, "/505/0/4": true, "/504/0/3": true, "/23/0/2": true, "/11/0/6": true, "/11/0/1": false,
		"/10257/0/5506": true, "/33000/0/1": true, "/33000/0/2": true, "/33000/0/3": false, "/1/0/1": false,
	} {
		p, err := lwm2m.ParsePath(text)
		if err != nil || Excluded(p, own) != want {
			t.Errorf("%s: want %v: %v", text, want, err)
		}
	}
}
