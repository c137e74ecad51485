package oidc

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"dormouse/actors/access"
)

// Names translates the values of claims into tenants and users.
type Names struct {
	// Tenant, where set, is the tenant of all tokens. No claim is read for it.
	Tenant string
	// Tenants, where there are any, lists all accepted values of the tenant claim.
	Tenants map[string]string
	// Users lists values of the user claim. Any other value is itself the user's name.
	Users map[string]string
}

// claims are the members of a verified token.
type claims map[string]json.RawMessage

// text returns a claim, or "" if it is absent or no string.
func (c claims) text(name string) (s string) {
	if json.Unmarshal(c[name], &s) != nil {
		return ""
	}
	return s
}

// refuse returns access.ErrUnauthorized with a reason for the operator's log.
func refuse(format string, args ...any) error {
	return fmt.Errorf("%w: %s", access.ErrUnauthorized, fmt.Sprintf(format, args...))
}

func (v *Verifier) tenantOf(c claims) (string, error) {
	names, claim := v.o.Names, v.o.TenantClaim
	value := c.text(claim)
	switch {
	case names.Tenant != "":
		value = names.Tenant
	case value == "":
		return "", refuse("the token has no text claim %q: set --oidc-tenant, or another --oidc-tenant-claim", claim)
	case names.Tenants[value] != "":
		value = names.Tenants[value]
	case len(names.Tenants) > 0:
		return "", refuse("--oidc-tenant does not list %q, the value of the claim %q", value, claim)
	}
	tenant, err := access.ParseTenantID(value)
	if err != nil {
		return "", refuse("the claim %q is %q, which is no ID of a tenant: set --oidc-tenant", claim, value)
	}
	return tenant, nil
}

func (v *Verifier) userOf(c claims) (string, error) {
	claim := v.o.UserClaim
	value := c.text(claim)
	name := value
	switch {
	case value == "":
		return "", refuse("the token has no text claim %q: set another --oidc-user-claim", claim)
	case claim == "email" && string(c["email_verified"]) != "true" && c.text("email_verified") != "true": // Google's guide shows a string
		return "", refuse("email_verified is not true, so anybody may have entered the address %q", value)
	case v.o.Names.Users[value] != "":
		name = v.o.Names.Users[value]
	case claim == "sub" && (v.o.Names.Tenant != "" || len(v.o.Names.Tenants) > 0):
		// Without --oidc-tenant a subject with _ is a name as it stands, so no pipe may become one.
		if strings.Contains(value, "_") || value != strings.ToLower(value) {
			return "", refuse("the subject %q has a _ or a capital letter, so another subject could get the same name: list it in --oidc-user", value)
		}
		name = strings.ReplaceAll(value, "|", "_")
	}
	user, err := access.ParseUserName(name)
	if err != nil {
		return "", refuse("the claim %q is %q, which is no name of a user: list it in --oidc-user", claim, value)
	}
	if v.o.Names.Users[value] == "" && slices.Contains(slices.Collect(maps.Values(v.o.Names.Users)), user) {
		return "", refuse("--oidc-user gives the user %s to another value of the claim %q: list %q there too", user, claim, value)
	}
	return user, nil
}
