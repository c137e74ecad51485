package login

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"dormouse/node/api/access"
)

// OIDCNames configures how the claims of a token are mapped to a tenant and a user.
type OIDCNames struct {
	// Tenant, if set, is the tenant of all tokens, and the tenant claim is ignored.
	Tenant string
	// Tenants maps values of the tenant claim to tenant IDs. If the map is not empty, all other values
	// are rejected.
	Tenants map[string]string
	// Users maps values of the user claim to user names. A value that is not listed is used as the user
	// name.
	Users map[string]string
}

// claims holds the claims of a verified token as raw JSON, by name.
type claims map[string]json.RawMessage

// text returns the value of a string claim, or "" if the claim is missing or is not a string.
func (c claims) text(name string) (s string) {
	if json.Unmarshal(c[name], &s) != nil {
		return ""
	}
	return s
}

// refuse returns an error that wraps access.ErrUnauthorized, and adds a formatted reason for the
// operator's log.
func refuse(format string, args ...any) error {
	return fmt.Errorf("%w: %s", access.ErrUnauthorized, fmt.Sprintf(format, args...))
}

// tenantOf returns the ID of the tenant that a token's claims identify, or an error that wraps
// access.ErrUnauthorized.
func (v *OIDCVerifier) tenantOf(c claims) (string, error) {
	names := v.o.Names
	claim := v.o.TenantClaim
	value := c.text(claim)
	switch {
	case names.Tenant != "":
		value = names.Tenant
	case value == "":
		return "", refuse("the token has no string claim %q; set --oidc-tenant, or choose another claim with --oidc-tenant-claim", claim)
	case names.Tenants[value] != "":
		value = names.Tenants[value]
	case len(names.Tenants) > 0:
		return "", refuse("--oidc-tenant does not list %q, the value of the claim %q", value, claim)
	}
	tenant, err := access.ParseTenantID(value)
	if err != nil {
		return "", refuse("the claim %q is %q, which is not a valid tenant ID; set --oidc-tenant", claim, value)
	}
	return tenant, nil
}

// userOf returns the name of the user that a token's claims identify. It rejects unverified e-mail
// addresses, and values that could give two different people the same user name.
func (v *OIDCVerifier) userOf(c claims) (string, error) {
	claim := v.o.UserClaim
	value := c.text(claim)
	name := value
	switch {
	case value == "":
		return "", refuse("the token has no string claim %q; choose another claim with --oidc-user-claim", claim)
	case claim == "email" && string(c["email_verified"]) != "true" && c.text("email_verified") != "true": // Google's guide shows this claim as a string
		return "", refuse("email_verified is not true, so the address %q may belong to someone else", value)
	case v.o.Names.Users[value] != "":
		name = v.o.Names.Users[value]
	case claim == "sub" && (v.o.Names.Tenant != "" || len(v.o.Names.Tenants) > 0):
		// Without --oidc-tenant, a subject that contains _ is used unchanged as the user name, so |
		// must not be converted to _ in that case.
		if strings.Contains(value, "_") || value != strings.ToLower(value) {
			return "", refuse("the subject %q contains an underscore or a capital letter, so another subject could get "+
				"the same user name; map it to a user with --oidc-user", value)
		}
		name = strings.ReplaceAll(value, "|", "_")
	}
	user, err := access.ParseUserName(name)
	if err != nil {
		return "", refuse("the claim %q is %q, which is not a valid user name; map it to a user with --oidc-user", claim, value)
	}
	if v.o.Names.Users[value] == "" && slices.Contains(slices.Collect(maps.Values(v.o.Names.Users)), user) {
		return "", refuse("--oidc-user maps a different value to the user %s (claim %q); add %q to --oidc-user too", user, claim, value)
	}
	return user, nil
}
