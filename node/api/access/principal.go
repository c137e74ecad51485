package access

import "net/netip"

// Principal is who makes a request, and what he may do.
type Principal struct {
	Tenant      string // that he acts in
	Home        string // that he is of; another than Tenant for a platform-admin who acts for it
	User        string
	Permissions Permissions
	Token       TokenID    // that he logged in with; 0: none
	Session     TokenID    // of the browser that he uses: he gave his password when it began; 0: none
	Source      netip.Addr // where the request came from

	// Scope holds the device groups to which the user is limited. Such a user has no Permissions until
	// InScope restores them.
	Scope    DeviceScope
	withheld Permissions
}

// Actor names the user: home/user.
func (p *Principal) Actor() string { return p.Home + "/" + p.User }

// Must is nil where he may do what; else ErrForbidden, which says what was missing.
func (p *Principal) Must(what Permissions) error {
	if !p.Permissions.Has(what) {
		who := p.Actor()
		if p.Scope.Limited() && p.withheld.Has(what) {
			return Forbid("%s is limited to device groups, and this feature is not available to such users", who)
		}
		if p.Token != 0 {
			who = "this token of " + who
		}
		return Forbid("%s may not %s", who, (what &^ p.Permissions).explain())
	}
	return nil
}

// Act makes the principal of a user who is logged in. In another tenant than his
// own only a platform-admin of Management acts, and a token only if its scope has
// platform:admin. A user who is limited to device groups gets no permissions, so that every
// feature denies such a user unless it calls Principal.InScope.
func Act(u *User, tenant string, scope Permissions) (Principal, error) {
	p := Principal{Tenant: tenant, Home: u.Tenant, User: u.Name, Permissions: u.Roles.Permissions() & scope}
	if u.Tenant != Management {
		p.Permissions &^= PlatformAdmin | Backup
	}
	if u.Scope.Limited() {
		p.Scope, p.withheld, p.Permissions = u.Scope, p.Permissions&ScopedRoles.Permissions(), 0
	}
	if tenant != u.Tenant && !p.Permissions.Has(PlatformAdmin) {
		return Principal{}, Forbid("%s may not act for another tenant", p.Actor())
	}
	return p, nil
}

// Grants is nil where he may give the roles to a user, or change and remove one who
// has them. Else a tenant-admin of Management would set the password of a
// platform-admin, and log in as him.
func (p *Principal) Grants(r Roles) error {
	if err := p.Must(UserAdmin); err != nil {
		return err
	}
	if missing := r.Permissions() &^ p.Permissions; missing != 0 {
		return Forbid("%s may not manage users with a higher role: that role also has the permissions %s", p.Actor(), missing)
	}
	return nil
}
