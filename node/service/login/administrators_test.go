package login

import (
	"testing"

	"dormouse/node/api/access"
)

func TestOnlyAdministratorKeepsTheirRights(t *testing.T) {
	w := newWorld(t, 1, nil)
	ann := w.login("acme/ann:" + annPassword)
	w.user("bob", access.RoleOperator)
	demotion := access.UserChange{Roles: new(access.RoleReader)}
	for what, err := range map[string]error{
		"demoting":  second(w.ChangeUser(t.Context(), &ann, "ann", demotion, 0)),
		"disabling": second(w.ChangeUser(t.Context(), &ann, "ann", access.UserChange{Enabled: new(false)}, 0)),
		"limiting":  second(w.ChangeUser(t.Context(), &ann, "ann", access.UserChange{Scope: new(access.LimitTo())}, 0)),
		"removing":  w.RemoveUser(t.Context(), &ann, "ann", 0),
	} {
		if kind(err) != "conflict" {
			t.Errorf("%s the only administrator: %v", what, err)
		}
	}
	w.user("tim", access.RoleTenantAdmin)
	_, err := w.ChangeUser(t.Context(), &ann, "ann", demotion, 0)
	if err != nil {
		t.Errorf("demoting one of two administrators: %v", err)
	}
}

func TestAdministratorsSeeALockout(t *testing.T) {
	for _, isFamiliar := range []bool{false, true} {
		w := newWorld(t, 2, nil)
		ann := w.login("acme/ann:" + annPassword)
		w.user("bob", access.RoleReader)
		if isFamiliar {
			w.login("acme/bob:planted-bob")
		}
		for failures := range access.UserPolicy.Free + 2 {
			status, err := w.nodes[1].Factor(&ann, "bob")
			if isLocked := !status.LockedUntil.IsZero(); err != nil || isLocked != (failures > access.UserPolicy.Free) {
				t.Errorf("after %d failures (familiar address: %t), the status is %+v (%v)", failures, isFamiliar, status, err)
			}
			_, _ = w.try(w.node, "acme/bob:wrong", home) // the status shows the result
		}
		w.pass(access.UserPolicy.Most)
		status, err := w.Factor(&ann, "bob")
		if err != nil || !status.LockedUntil.IsZero() {
			t.Errorf("after the lock has ended, the status is %+v (%v)", status, err)
		}
	}
}
