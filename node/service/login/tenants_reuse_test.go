package login

import (
	"testing"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

func TestANewTenantInheritsSettingsOnlyByConfirmation(t *testing.T) {
	w := newWorld(t, 1, func(o *options) {
		o.SettingsForTenant = func(id string) []string { return map[string][]string{"named": {"--oidc-group"}}[id] }
	})
	create := func(id string, consent ...string) error {
		_, err := w.CreateTenant(t.Context(), &w.admin, access.NewTenant{ID: id}, consent...)
		return err
	}
	for _, id := range []string{"named", "other"} {
		w.wantError(create(id), nil)
		w.wantError(w.RemoveTenant(t.Context(), &w.admin, id, 0), nil)
	}
	w.wantError(create("other"), nil)
	effects := api.UnconfirmedEffects(create("Named"))
	if len(effects) != 1 || effects[0].Code != InheritSettings {
		t.Errorf("creating the tenant again has the unconfirmed effects %v", effects)
	}
	w.wantError(create("named", InheritSettings), nil)
}
