package app

import (
	"context"
	"strings"

	"dormouse/codec/ids"
	"dormouse/node/api/access"
	"dormouse/node/core/scope"
	"dormouse/node/service/login"
)

// newSingleSignOn creates the service for signing in through the OpenID Connect provider. It returns
// nil if single sign-on is not configured.
func (a *App) newSingleSignOn() *login.SSO {
	c := a.config.SingleSignOn
	if c.ClientID == "" {
		return nil
	}
	grants := map[string]login.SSOGrant{}
	settings := a.signOnSettings()
	for _, g := range settings.Grants {
		grants[g.Group] = g
	}
	return login.NewSSO(login.SSOOptions{
		Issuer: a.config.OIDCIssuer, ClientID: c.ClientID, ClientSecret: c.ClientSecret.Reveal(),
		Scopes: strings.Fields(strings.ReplaceAll(c.Scopes, ",", " ")), GroupsClaim: c.GroupsClaim, Grants: grants, SessionLife: c.Session,
		PreviousIssuers: settings.Issuers[1:],
		NoteRejection:   a.access.NoteRejectedSignOn,
		SignIn:          a.access.SignInExternal, Logger: a.logger,
		LookUpGroup: settings.LookUpGroup,
	})
}

// signOnSettings returns the settings that decide whom single sign-on admits. The current issuer comes first.
func (a *App) signOnSettings() (s login.SignOn) {
	c := a.config.SingleSignOn
	if c.ClientID == "" {
		return s
	}
	s.Issuers = append([]string{a.config.OIDCIssuer}, strings.Fields(strings.ReplaceAll(c.PreviousIssuers, ",", " "))...)
	for group, g := range c.Groups {
		s.Grants = append(s.Grants, access.SignOnGrant{Group: group, Tenant: g.Tenant, Roles: g.Role, DeviceGroup: g.DeviceGroup})
	}
	s.LookUpGroup = func(ctx context.Context, tenant string, id ids.Object) (access.ScopeGroup, error) {
		return scope.LookUpGroup(ctx, a.backend(tenant), id)
	}
	return s
}
