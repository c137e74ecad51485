package config

import (
	"maps"
	"slices"
)

// SettingsForTenant returns the flags that admit people or devices to the tenant with the given ID.
func (c *Config) SettingsForTenant(id string) (flags []string) {
	for _, grant := range c.SingleSignOn.Groups {
		if grant.Tenant == id {
			flags = []string{"--oidc-group"}
		}
	}
	if c.OIDCIssuer != "" && c.OIDCAudience != "" && c.tokensReach(id) {
		flags = append(flags, "--oidc-tenant")
	}
	if c.AcceptUnknown && c.UnknownTenant == id {
		flags = append(flags, "--accept-unknown")
	}
	return flags
}

// tokensReach reports whether an OpenID Connect token can name the tenant. Without a mapping, it can name any tenant.
func (c *Config) tokensReach(id string) bool {
	names := c.OIDCNames
	if names.Tenant != "" {
		return names.Tenant == id
	}
	return len(names.Tenants) == 0 || slices.Contains(slices.Collect(maps.Values(names.Tenants)), id)
}
