package config

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/api/access"
)

// SingleSignOn configures how people sign in to the web interface through the OpenID Connect provider
// Config.OIDCIssuer.
type SingleSignOn struct {
	ClientID     string // "" disables single sign-on
	ClientSecret Secret // "" for a public client
	Scopes       string // separated by spaces or commas
	GroupsClaim  string
	Groups       map[string]GroupGrant // keyed by the group's name at the provider
	Session      time.Duration
	// PreviousIssuers are earlier values of Config.OIDCIssuer, separated by commas.
	PreviousIssuers string
}

// GroupGrant is the tenant and role that single sign-on assigns to the members of a provider's group.
type GroupGrant struct {
	Tenant string
	Role   access.Roles
	// DeviceGroup is the ID of the device group to which the members are limited, or 0 for the whole tenant.
	DeviceGroup ids.Object
}

var singleSignOnSettings = under(loginsTopic,
	texts("oidc-client-id", "ID", "client ID of this server at the provider (--oidc-issuer); "+
		"setting it enables single sign-on on the sign-in page; "+
		"register /ui/signin/callback as the redirect URL at the provider", func(c *Config) *string { return &c.SingleSignOn.ClientID }),
	secrets("oidc-client-secret", "client secret for --oidc-client-id, which a public client does not need; "+
		"prefer the environment variable, because flags are visible in the process list", func(c *Config) *Secret { return &c.SingleSignOn.ClientSecret }),
	setting{name: "oidc-group", form: "GROUP=TENANT/ROLE", help: "tenant and role that single sign-on assigns to the members " +
		"of a group; append @ID to the role reader or operator to limit them to the device group with that ID; " +
		"repeat the flag or separate the entries with commas; " +
		`write \, for a comma in a group name; off means no groups`,
		set: addGroupGrants, reset: func(c *Config) { c.SingleSignOn.Groups = nil }, show: showGroupGrants},
	texts("oidc-groups-claim", "NAME", "claim in the ID token or the userinfo response that lists the user's groups; "+
		"use dots for a nested claim, such as realm_access.roles", func(c *Config) *string { return &c.SingleSignOn.GroupsClaim }),
	texts("oidc-scopes", "LIST", "comma-separated scopes that single sign-on requests in addition to openid; "+
		"some providers return the user's groups only if the groups scope is requested", func(c *Config) *string { return &c.SingleSignOn.Scopes }),
	texts("oidc-previous-issuer", "URL", "previous URL of the provider in --oidc-issuer, or several URLs separated by commas; "+
		"single sign-on users of a previous URL "+
		"are linked to the new URL at their next sign-in; list only URLs of the same provider, with the same subject identifiers", func(c *Config) *string { return &c.SingleSignOn.PreviousIssuers }),
	durations("oidc-session", "how long a single sign-on session lasts; "+
		"the user is not checked with the provider again until the session has expired", func(c *Config) *time.Duration { return &c.SingleSignOn.Session }),
)

// addGroupGrants parses a value of --oidc-group, which is a comma-separated list of GROUP=TENANT/ROLE
// items. A group name may contain equal signs and slashes.
func addGroupGrants(c *Config, list string) error {
	groups := &c.SingleSignOn.Groups
	if unlessOff(list) == "" {
		*groups = nil
		return nil
	}
	for item := range strings.SplitSeq(strings.ReplaceAll(list, `\,`, "\x00"), ",") {
		item = strings.TrimSpace(strings.ReplaceAll(item, "\x00", ","))
		at := strings.LastIndex(item, "=")
		tenant, role, hasRole := strings.Cut(item[at+1:], "/")
		if at < 1 || !hasRole {
			return fmt.Errorf(`%q is not valid: it must have the form GROUP=TENANT/ROLE, such as iot-admins=acme/tenant-admin; `+
				`write \, for a comma in a group name`, item)
		}
		grant, err := parseGroupGrant(tenant, role)
		if err != nil {
			return fmt.Errorf("%q: %w", item, err)
		}
		group := strings.TrimSpace(item[:at])
		if _, twice := (*groups)[group]; twice {
			return fmt.Errorf("the group %q is listed twice", group)
		}
		if *groups == nil {
			*groups = map[string]GroupGrant{}
		}
		(*groups)[group] = grant
	}
	return nil
}

func parseGroupGrant(tenant, role string) (g GroupGrant, err error) {
	if g.Tenant, err = access.ParseTenantID(tenant); err != nil {
		return g, err
	}
	role, deviceGroup, limited := strings.Cut(role, "@")
	if g.Role, err = access.ParseRoles(role); err != nil {
		return g, err
	}
	g.DeviceGroup, err = ids.ParseObject(deviceGroup)
	if limited && (err != nil || g.DeviceGroup == 0) {
		return g, errors.New("@ must be followed by the numeric ID of a device group, which \"dormouse groups list\" shows")
	}
	if limited && g.Role&^access.ScopedRoles != 0 {
		return g, errors.New("only the roles reader and operator can be limited to a device group")
	}
	return g, g.Role.In(g.Tenant)
}

func showGroupGrants(c *Config) string {
	var list []string
	for _, group := range slices.Sorted(maps.Keys(c.SingleSignOn.Groups)) {
		grant := c.SingleSignOn.Groups[group]
		item := strings.ReplaceAll(group, ",", `\,`) + "=" + grant.Tenant + "/" + grant.Role.String()
		if grant.DeviceGroup != 0 {
			item += "@" + grant.DeviceGroup.String()
		}
		list = append(list, item)
	}
	return orOff(strings.Join(list, ","))
}

// Check returns an error that names a missing single sign-on setting, or nil if the settings are
// complete or single sign-on is off. issuer is the value of Config.OIDCIssuer.
func (s *SingleSignOn) Check(issuer string) error {
	switch {
	case s.ClientID == "" && (s.ClientSecret != "" || len(s.Groups) > 0):
		return errors.New("oidc-client-id must be set, because oidc-group and oidc-client-secret have no effect without it")
	case s.ClientID == "":
		return nil
	case issuer == "":
		return errors.New("oidc-issuer must be set to the URL of the provider when oidc-client-id is set")
	case len(s.Groups) == 0:
		return errors.New("oidc-group must be set, because otherwise nobody can sign in with single sign-on")
	case s.GroupsClaim == "":
		return errors.New("oidc-groups-claim must not be empty, because otherwise nobody can sign in with single sign-on")
	}
	return nil
}

// checkPreviousIssuers validates the URLs in --oidc-previous-issuer. It returns a description of the
// first problem, or "" if all URLs are valid.
func (c *Config) checkPreviousIssuers() string {
	for issuer := range strings.FieldsSeq(strings.ReplaceAll(c.SingleSignOn.PreviousIssuers, ",", " ")) {
		if problem := (&Config{OIDCIssuer: issuer}).checkIssuer(); problem != "" {
			return problem
		}
	}
	return ""
}

// checkPublicURLForSignOn returns an error message if single sign-on is enabled and --public-url
// contains a path, and "" otherwise. The web interface works only at the root of a host, so the
// provider would redirect people to an address that does not exist.
func (c *Config) checkPublicURLForSignOn() string {
	if u, err := url.Parse(c.PublicURL); err == nil && u.Path != "" && c.SingleSignOn.ClientID != "" {
		return fmt.Sprintf("single sign-on (oidc-client-id) does not work when the URL contains a path (%s): "+
			"use a dedicated host name for the server, such as https://iot.example.com", u.Path)
	}
	return ""
}
