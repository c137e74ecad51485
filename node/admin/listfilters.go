package admin

import (
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
)

// userFilter returns a predicate that selects users according to the query parameters, or nil if no filter is
// given. Cumulocity's parameters "owner" and "onlyDevices" match no user, because dormouse users never have
// an owner and are never devices.
func (p *parameters) userFilter() func(*access.User) bool {
	namePrefix := strings.ToLower(p.text("username"))
	texts := p.list("contains")
	owner := p.text("owner")
	onlyDevices := p.bool("onlyDevices")
	var roles access.Roles
	groups := p.list("groups")
	for _, s := range groups {
		n, err := strconv.ParseUint(s, 10, 8)
		if err != nil || n < 1 || n > groupCount {
			p.fault("groups=%.40s is not a valid group ID", s)
			return nil
		}
		roles |= 1 << (n - 1) // group ID n corresponds to the nth role bit
	}
	if namePrefix == "" && texts == nil && owner == "" && !onlyDevices && groups == nil {
		return nil
	}
	return func(u *access.User) bool {
		return owner == "" && !onlyDevices && strings.HasPrefix(u.Name, namePrefix) && (groups == nil || u.Roles&roles != 0) &&
			(texts == nil || slices.ContainsFunc(texts, func(text string) bool { return describesUser(text, u) }))
	}
}

// describesUser reports whether each word of a text occurs in the user's names or email address, ignoring case.
func describesUser(text string, u *access.User) bool {
	whole := strings.ToLower(strings.Join([]string{u.Name, u.FirstName, u.LastName, u.Email}, " "))
	return !slices.ContainsFunc(strings.Fields(strings.ToLower(text)), func(word string) bool { return !strings.Contains(whole, word) })
}

// tenantFilter returns a predicate that selects tenants according to the query parameters company,
// domain and parent, or nil if none of them is given.
func (p *parameters) tenantFilter() func(*platform.Tenant) bool {
	company := p.text("company")
	domain := p.text("domain")
	parent := p.text("parent")
	if company == "" && domain == "" && parent == "" {
		return nil
	}
	return func(t *platform.Tenant) bool {
		return (company == "" || t.Company == company) &&
			(domain == "" || strings.EqualFold(t.Domain, domain)) &&
			(parent == "" || strings.EqualFold(t.Parent, parent))
	}
}
