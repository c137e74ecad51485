package cli

import (
	"net/http"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
)

// withTenantFlags is withLoginFlags for a command that acts within a tenant. It also declares --tenant, which applies
// to every request of the command.
func (inv *invocation) withTenantFlags(own func(*flagSet)) func(*flagSet) {
	return func(f *flagSet) {
		inv.withLoginFlags(own)(f)
		inv.tenantFlag(f)
	}
}

func (inv *invocation) tenantFlag(f *flagSet) {
	f.StringVar(&inv.tenant, "tenant", "", "act in the tenant with this `ID` instead of your own, which requires the role "+
		"platform-admin. Commands that concern the whole cluster or only your own login do not have this flag")
	cmdtree.MarkCommon(f, "tenant")
}

// actIn makes all requests act in a tenant, even if the login has the form TENANT/HOME/NAME and names another one.
// An empty tenant leaves the choice to the login.
func (a *nodeAPI) actIn(tenant string) {
	a.tenant = tenant
	if tenant != "" && strings.Count(a.user, "/") == 2 {
		_, a.user, _ = strings.Cut(a.user, "/")
	}
}

// tenantID returns the tenant in which the command acts, and keeps it in inv.tenant. Without --tenant, it asks the node.
func (inv *invocation) tenantID() (string, error) {
	if inv.tenant != "" {
		return inv.tenant, nil
	}
	var current platform.CurrentTenant
	err := inv.ask(http.MethodGet, platform.CurrentTenantPath, nil, &current)
	inv.tenant = current.Name
	return inv.tenant, err
}
