package admin_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/core/system"
	"dormouse/node/service/coverage"
)

// oneReplacement stands for all devices of a tenant. The tests of node/service/fleet have real ones.
type oneReplacement struct{ replacement.View }

func (o *oneReplacement) PreviewReplacement(_ context.Context, _, _ ids.Object, at time.Time) (coverage.Takeover, error) {
	return coverage.Takeover{At: at}, nil
}

func (o *oneReplacement) Replace(_ context.Context, _, successor ids.Object, at time.Time) (replacement.View, error) {
	o.ReplacedBy = &replacement.Other{ID: successor.String(), At: at.UTC(), State: replacement.Completed}
	return o.View, nil
}

func (*oneReplacement) ReviewUndo(_ context.Context, device ids.Object, _ bool) (ids.Object, api.ConfigEffect, error) {
	return device, api.ConfigEffect{}, nil
}

func (o *oneReplacement) UndoReplacement(context.Context, ids.Object, bool, ...string) error {
	o.ReplacedBy = nil
	return nil
}

func (o *oneReplacement) Replacement(context.Context, ids.Object) (replacement.View, error) {
	return o.View, nil
}

func init() {
	features["ReplacementRoutes"] = feature{
		declared: admin.ReplacementRoutes(nil),
		serve: func(*testing.T, *system.Group) admin.RouteSet {
			o := &oneReplacement{replacement.View{ReplacedBy: &replacement.Other{State: replacement.Unfinished}}}
			return admin.ReplacementRoutes(func(string) admin.DeviceReplacer { return o })
		},
		populate: func(*world, string) map[string]string { return nil },
	}
}

func TestReplaceRequests(t *testing.T) {
	w, fill := inhabited(t, "")
	address := platform.DeviceAddress(fill["id"], replacement.Resource)
	if got := w.want(200, "PUT", address, `{"device":"`+w.device("spare")+`","at":"2026-10-14T10:30:00+02:00"}`).body; !strings.Contains(got, "T08:30:00Z") {
		t.Errorf("the response is %s", got)
	}
	for _, body := range []string{`{}`, `{"device":"7","at":"2026-10-14T10:30:00"}`, `{"device":"7","time":"2026-10-14T10:30:00Z"}`} {
		w.want(422, "PUT", address, body)
	}
	w.want(404, "PUT", address, `{"device":"nobody"}`)
	w.want(400, "DELETE", address+"?new=perhaps", "")
}
