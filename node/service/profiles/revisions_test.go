package profiles

import (
	"context"
	"errors"
	"testing"

	"dormouse/actors/desired"
	"dormouse/actors/endpoint"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/profile"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/core/system/systemtest"
)

func TestRevisionsStayWhileTheyAreNeeded(t *testing.T) {
	ctx := t.Context()
	env := &endpoint.Env{Model: model.Core()}
	door := owner.NewDoor(owner.Options{Env: env})
	g := system.New(system.Options{Store: systemtest.New(), Door: door})
	door.Open(nil, g)
	s := &Revisions{Group: g, Env: env, Needed: func(context.Context, string) (map[int64]bool, error) { return map[int64]bool{2: true}, nil }}
	ann := &access.Principal{Tenant: access.Management, Home: access.Management, User: "ann", Permissions: access.InventoryWrite | access.OperationCreate}
	values := func(n int64) []profile.Setting {
		return []profile.Setting{{Path: lwm2m.NewPath(1, 0, 2), Value: lwm2m.Integer(n)}}
	}
	revise := func(by *access.Principal, name string, value, want int64) error {
		t.Helper()
		if err := New(g).Put(ctx, ann, profile.Profile{Name: name, Values: values(value)}); err != nil {
			t.Fatal(err)
		}
		r, err := s.Current(ctx, by, "", name)
		if r.Number != want {
			t.Fatalf("%s with %d: revision %d, %v; want %d", name, value, r.Number, err, want)
		}
		return err
	}
	err := errors.Join(revise(nil, "a", 1, 0), revise(ann, "a", 1, 1), revise(ann, "b", 1, 2), revise(ann, "a", 1, 1), revise(ann, "b", 2, 3))
	var more []system.Edit
	for n := int64(4); n <= maxRevisions; n++ {
		more = append(more, revisionKind.Creating(recordName(n), desired.Revision{Profile: "b", Number: n, Values: values(n)}))
	}
	_, filled := g.Define(ctx, ann, more...)
	if err = errors.Join(err, filled, revise(ann, "b", 1, maxRevisions+1)); err != nil {
		t.Fatal(err)
	}
	for number, want := range map[int64]bool{1: true, 2: true, 3: false, maxRevisions: true} {
		if _, found, err := s.Get("", number); found != want || err != nil {
			t.Errorf("revision %d is there: %t, %v", number, found, err)
		}
	}
	if _, err := s.Current(ctx, ann, "acme", "a"); !errors.Is(err, api.ErrUnprocessable) {
		t.Errorf("the profile of another tenant: %v", err)
	}
}
