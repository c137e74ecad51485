package config

import (
	"strings"
	"testing"
)

func TestSettingsForTenant(t *testing.T) {
	c := Config{OIDCIssuer: "https://id.example", OIDCAudience: "dormouse", AcceptUnknown: true, UnknownTenant: "acme"}
	want := func(id, flags string) {
		t.Helper()
		got := strings.Join(c.SettingsForTenant(id), " ")
		if got != flags {
			t.Errorf("the settings for %s are %q, want %q", id, got, flags)
		}
	}
	want("beta", "--oidc-tenant")
	c.OIDCNames.Tenants = map[string]string{"org-1": "acme"}
	err := addGroupGrants(&c, "staff=acme/reader")
	if err != nil {
		t.Fatal(err)
	}
	want("acme", "--oidc-group --oidc-tenant --accept-unknown")
	want("beta", "")
}
