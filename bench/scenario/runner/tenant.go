package runner

import (
	"context"
	"fmt"
	"slices"

	"dormouse/bench/api"
	"dormouse/bench/scenario"
)

func (r *run) checkTenant(g *scenario.Group) error {
	switch {
	case g.Tenant == "":
		return nil
	case r.API == "":
		return fmt.Errorf("group %q has a tenant, which requires --spawn or --api", g.Name)
	case slices.ContainsFunc(r.scenario.Phases, func(p *scenario.Phase) bool { return p.Campaign != nil }):
		return fmt.Errorf("group %q must not specify a tenant, "+
			"because a campaign can include only devices of the logged-in user's tenant", g.Name)
	}
	return nil
}

// prepareTenant creates the tenant of a group, and returns a context that acts for it. It adds
// plain devices there, because the server would take unknown ones into another tenant.
func (r *run) prepareTenant(ctx context.Context, g *scenario.Group) (context.Context, error) {
	if g.Tenant == "" {
		return ctx, nil
	}
	if err := api.CreateTenant(ctx, r.API, g.Tenant); err != nil {
		return nil, fmt.Errorf("cannot create the tenant of group %q: %w", g.Name, err)
	}
	ctx = api.InTenant(ctx, g.Tenant)
	if g.Security != scenario.Plain {
		return ctx, nil
	}
	fmt.Fprintf(r.Live.To, "registering the %d devices of group %s\n", g.Devices, g.Name)
	return ctx, api.RegisterPlain(ctx, r.API, g.Devices, func(n int) string { return r.naming.Endpoint(g, n) })
}
