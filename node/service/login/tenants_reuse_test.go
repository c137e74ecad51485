package login

import (
	"context"
	"testing"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

func TestANewTenantInheritsSettingsOnlyByConfirmation(t *testing.T) {
	w := newWorld(t, 1, func(o *options) {
		o.SettingsForTenant = func(id string) []string { return map[string][]string{"named": {"--oidc-group"}}[id] }
	})
	create := func(ctx context.Context, id string) error {
		_, err := w.CreateTenant(ctx, &w.admin, access.NewTenant{ID: id})
		return err
	}
	for _, id := range []string{"named", "other"} {
		w.wantError(create(t.Context(), id), nil)
		w.wantError(w.RemoveTenant(t.Context(), &w.admin, id, 0), nil)
	}
	w.wantError(create(t.Context(), "other"), nil)
	effects := api.UnconfirmedEffects(create(t.Context(), "Named"))
	if len(effects) != 1 || effects[0].Code != InheritSettings {
		t.Errorf("creating the tenant again has the unconfirmed effects %v", effects)
	}
	w.wantError(create(api.WithConfirmed(t.Context(), InheritSettings), "named"), nil)
}
