package fleet

import (
	"context"
	"errors"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/node/api"
)

func TestDeviceObjects(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		ctx := context.Background()
		id := n.device("meter", func(r *endpoint.Registration, _ *endpoint.Contact) {
			r.Objects.Objects = []link.Object{{Path: lwm2m.NewPath(3)}, {Path: lwm2m.NewPath(3, 0)}, {Path: lwm2m.NewPath(33456), Version: lwm2m.V1_1}}
			r.Attributes = []endpoint.Attributes{{Path: lwm2m.NewPath(3, 0, 9), Text: "pmin=60"}}
		}).Object()
		got, err := n.DeviceObjects(ctx, id)
		if err != nil || len(got.Objects) != 2 || len(got.Attributes) != 1 || got.Attributes[0].Text != "pmin=60" {
			t.Fatalf("%+v, %v", got, err)
		}
		if o := got.Objects[0]; o.Definition == nil || o.Definition.Name != "Device" || len(o.Instances) != 1 {
			t.Errorf("%+v", o)
		}
		if o := got.Objects[1]; o.Definition != nil || o.Version != lwm2m.V1_1 || len(o.Instances) != 0 {
			t.Errorf("%+v", o)
		}
		if _, err := n.DeviceObjects(ctx, id+1); !errors.Is(err, api.ErrNotFound) {
			t.Error(err)
		}
	})
}
