package app

import (
	"context"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/node/internal/front/sso"
	"dormouse/node/internal/scope"
)

// newSingleSignOn creates the service for signing in through the OpenID Connect provider. It returns
// nil if single sign-on is not configured.
func (a *App) newSingleSignOn() *sso.Service {
	c := a.config.SingleSignOn
	if c.ClientID == "" {
		return nil
	}
	grants := map[string]sso.Grant{}
	for group, g := range c.Groups {
		grants[group] = sso.Grant{Tenant: g.Tenant, Roles: g.Role, DeviceGroup: g.DeviceGroup}
	}
	return sso.New(sso.Options{
		Issuer: a.config.OIDCIssuer, ClientID: c.ClientID, ClientSecret: c.ClientSecret.Reveal(),
		Scopes: strings.Fields(strings.ReplaceAll(c.Scopes, ",", " ")), GroupsClaim: c.GroupsClaim, Grants: grants, SessionLife: c.Session,
		PreviousIssuers: strings.Fields(strings.ReplaceAll(c.PreviousIssuers, ",", " ")),
		NoteRejection:   a.access.NoteRejectedSignOn,
		SignIn:          a.access.SignInExternal, Level: a.formats.Level, Logger: a.logger,
		LookUpGroup: func(ctx context.Context, tenant string, id ids.Object) (access.ScopeGroup, error) {
			return scope.LookUpGroup(ctx, a.backend(tenant), id)
		},
	})
}
