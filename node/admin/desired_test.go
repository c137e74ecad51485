package admin_test

import (
	"context"
	"strings"
	"testing"

	"dormouse/actors/desired"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/core/system"
	"dormouse/node/service/profiles"
)

// oneKeeper stands for all devices of a tenant. The tests of node/app have real ones.
type oneKeeper struct{ state platform.DesiredState }

func (k *oneKeeper) KeepProfile(_ context.Context, _ ids.Object, r desired.Revision, reportOnly bool) error {
	k.state = platform.DesiredState{
		Profile: r.Profile, Revision: r.Number, Keep: platform.Keep{ReportOnly: reportOnly}, State: "unknown", Exempt: []string{},
		Values: []platform.DesiredValue{{Path: "/3/0/14", State: "unknown", Wanted: []byte(`"Z"`)}},
	}
	return nil
}

func (k *oneKeeper) StopKeeping(context.Context, ids.Object) error {
	k.state = platform.DesiredState{}
	return nil
}

func (k *oneKeeper) DesiredState(context.Context, ids.Object) (platform.DesiredState, error) {
	if k.state.Profile == "" {
		return k.state, api.Refuse(api.ErrNotFound, "The device keeps no profile.")
	}
	return k.state, nil
}

func init() {
	features["DesiredStateRoutes"] = feature{
		declared: admin.DesiredStateRoutes(nil, nil),
		serve: func(_ *testing.T, group *system.Group) admin.RouteSet {
			env := &endpoint.Env{Model: model.Core()}
			k := &oneKeeper{}
			_ = k.KeepProfile(context.Background(), 0, desired.Revision{Profile: "old", Number: 1}, true) // it cannot fail
			return admin.DesiredStateRoutes(func(string) admin.KeepingDevices { return k }, &profiles.Revisions{Group: group, Env: env})
		},
		populate: func(*world, string) map[string]string { return nil },
	}
}

func TestKeepRequests(t *testing.T) {
	w, fill := inhabited(t, "")
	address := platform.DeviceAddress(fill["id"], "desired")
	const kept, reported = `"profile":"meter","revision":1,"keep":true`, `"profile":"meter","revision":1,"keep":"report"`
	for body, want := range map[string]string{
		`{"profile":"meter"}`:                          kept,
		`{"profile":" meter ","keep":true}`:            kept,
		`{"name":"meter","keep":"report"}`:             reported,
		`{"profile":{"name":"meter","keep":"report"}}`: reported,
		`{"profile":{"name":"meter"},"keep":"report"}`: reported,
	} {
		if got := w.want(200, "PUT", address, body).body; !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", body, got, want)
		}
	}
	for body, want := range map[string]string{
		`{}`:                                   "must specify exactly one profile",
		`{"profile":"meter","name":"other"}`:   "must specify exactly one profile",
		`{"profile":7}`:                        "The request body must specify a profile, as in",
		`{"profile":"meters"}`:                 `The profile \"meters\" does not exist`,
		`{"profile":"meter","keep":false}`:     "to remove the desired state, send a DELETE",
		`{"profile":"meter","keep":"reprot"}`:  `\"keep\" must be true or`,
		`{"profile":"meter","kep":"report"}`:   "kep",
		`{"profile":{"name":"meter","kep":1}}`: "kep",
	} {
		if got := w.want(422, "PUT", address, body).body; !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", body, got, want)
		}
	}
}
