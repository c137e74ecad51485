package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"dormouse/node/api/access"
)

// OIDCNames configures how the claims of OpenID Connect tokens are mapped to tenants and users.
type OIDCNames struct {
	Tenant  string            // the tenant of all tokens; if "", the tenant claim selects the tenant
	Tenants map[string]string // maps values of the tenant claim to tenant IDs
	Users   map[string]string // maps values of the user claim to user names
}

var oidcTenantSetting = setting{
	name: "oidc-tenant", form: "ID",
	help: "tenant that all OpenID Connect tokens log in to; alternatively, a VALUE=ID pair for each accepted value of the " +
		"tenant claim (repeat the flag or separate the pairs with commas); auto uses the claim's value as the tenant ID",
	set: addOIDCTenants,
	reset: func(c *Config) {
		c.OIDCNames.Tenant = ""
		c.OIDCNames.Tenants = nil
	},
	show: func(c *Config) string {
		if c.OIDCNames.Tenant != "" {
			return c.OIDCNames.Tenant
		}
		return showPairs(c.OIDCNames.Tenants)
	},
}

var oidcUserSetting = setting{
	name: "oidc-user", form: "VALUE=NAME",
	help: "maps a value of the user claim to a user name; repeat the flag or separate the pairs with commas; " +
		"auto uses the claim's value as the name and, if --oidc-tenant is set, replaces each | in a subject with _",
	set:   func(c *Config, s string) error { return addPairs(&c.OIDCNames.Users, s, access.ParseUserName) },
	reset: func(c *Config) { c.OIDCNames.Users = nil },
	show:  func(c *Config) string { return showPairs(c.OIDCNames.Users) },
}

// addOIDCTenants parses a value of --oidc-tenant, which is either a single tenant ID or a list of
// VALUE=ID pairs that map claim values to tenants. It rejects a mix of both forms.
func addOIDCTenants(c *Config, list string) (err error) {
	names := &c.OIDCNames
	hadTenant := names.Tenant != ""
	if list == auto || list == "" || strings.Contains(list, "=") {
		err = addPairs(&names.Tenants, list, access.ParseTenantID)
	} else if names.Tenant, err = access.ParseTenantID(list); err != nil {
		return err
	}
	if err == nil && (hadTenant || names.Tenant != "" && len(names.Tenants) > 0) {
		return errors.New("specify either a single tenant for all tokens, or only VALUE=ID pairs such as example.com=acme")
	}
	return err
}

// addPairs adds a comma-separated list of VALUE=NAME pairs to a map, and validates each NAME with
// parseName. A VALUE may contain equal signs. The list "auto" clears the map.
func addPairs(pairs *map[string]string, list string, parseName func(string) (string, error)) error {
	if list == auto || list == "" {
		*pairs = nil
		return nil
	}
	for pair := range strings.SplitSeq(list, ",") {
		pair = strings.TrimSpace(pair)
		at := strings.LastIndex(pair, "=")
		if at < 1 {
			return fmt.Errorf("%q is not valid: it must have the form VALUE=NAME, where VALUE is a value of the claim", pair)
		}
		name, err := parseName(pair[at+1:])
		if err != nil {
			return err
		}
		if *pairs == nil {
			*pairs = map[string]string{}
		}
		if _, twice := (*pairs)[pair[:at]]; twice {
			return fmt.Errorf("%q is listed twice", pair[:at])
		}
		(*pairs)[pair[:at]] = name
	}
	return nil
}

func showPairs(pairs map[string]string) string {
	if len(pairs) == 0 {
		return auto
	}
	var list []string
	for _, value := range slices.Sorted(maps.Keys(pairs)) {
		list = append(list, value+"="+pairs[value])
	}
	return strings.Join(list, ",")
}
