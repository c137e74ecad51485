package login

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// maxSubjectBytes is the maximum length of the subject identifier in an ID token (OpenID Connect Core
// 1.0 section 2).
const maxSubjectBytes = 255

// person is a user whom the identity provider has authenticated, together with the provider's claims
// about that user.
type person struct {
	access.Identity
	claims ssoClaims
}

// ssoClaims holds the JSON fields of an ID token, of a userinfo response, or of an object nested in
// either.
type ssoClaims map[string]json.RawMessage

// text returns the value of a string claim, or "" if the claim is absent or not a string.
func (c ssoClaims) text(name string) (s string) {
	_ = json.Unmarshal(c[name], &s) // s stays empty on an error
	return s
}

// find returns the claim at a dot-separated path such as realm_access.roles, or nil if there is none. A
// claim's name may itself contain dots, as in https://example.com/groups.
func (c ssoClaims) find(path string) json.RawMessage {
	if value := c[path]; value != nil && string(value) != "null" {
		return value
	}
	for i := range len(path) {
		var inner ssoClaims
		if path[i] == '.' && json.Unmarshal(c[path[:i]], &inner) == nil {
			if value := inner.find(path[i+1:]); value != nil {
				return value
			}
		}
	}
	return nil
}

// addMissing fills in the group, name and email claims that c lacks, by copying them from the argument more.
func (c ssoClaims) addMissing(more ssoClaims, groupsClaim string) {
	for _, path := range []string{groupsClaim, "preferred_username", "name", "given_name", "family_name"} {
		if c.find(path) == nil {
			c[path] = more.find(path)
		}
	}
	if c.text("email") == "" {
		c["email"], c["email_verified"] = more["email"], more["email_verified"]
	}
}

// parseGroups parses the groups claim, which may be a single item or a list of items. An item is a
// string, a number, or an object in the format of Zitadel's roles: {"ROLE": {"ORGANIZATION ID":
// "DOMAIN"}}. ok is false for any other format.
func parseGroups(claim json.RawMessage) (groups []string, ok bool) {
	var items []json.RawMessage
	if json.Unmarshal(claim, &items) != nil {
		items = []json.RawMessage{claim}
	}
	for _, item := range items {
		var roles map[string]map[string]json.RawMessage
		if json.Unmarshal(item, &roles) == nil {
			maps.DeleteFunc(roles, func(_ string, organizations map[string]json.RawMessage) bool { return organizations == nil })
			groups = append(groups, slices.Sorted(maps.Keys(roles))...)
			continue
		}
		var name string
		var number json.Number
		if json.Unmarshal(item, &name) != nil && json.Unmarshal(item, &number) != nil {
			return nil, false
		}
		groups = append(groups, cmp.Or(name, number.String()))
	}
	return groups, true
}

// grantFor maps a person's groups to a tenant and to the rights there; see combine. It rejects the person
// if the groups map to no tenant or to several tenants, because any choice among several could be
// wrong.
func (s *SSO) grantFor(p *person) (rights, error) {
	who := cmp.Or(p.label("email"), p.label("preferred_username"), p.label("name"), cleanText(p.Subject))
	refuse := func(why string, args ...any) (rights, error) {
		return rights{}, s.refuse(api.ErrForbidden, "The identity provider authenticated you as "+who+", but "+fmt.Sprintf(why, args...), "the subject is "+p.Subject)
	}
	claim := p.claims.find(s.o.GroupsClaim)
	groups, ok := parseGroups(claim)
	switch {
	case claim == nil && p.claims.find("_claim_names."+s.o.GroupsClaim) != nil:
		return refuse("you have too many groups for it to list. Its administrator can limit the claim “%s” to the groups of this application.", s.o.GroupsClaim)
	case claim == nil:
		return refuse("it did not send any of your groups, so you have no access. This server expects them in the claim “%s”.", s.o.GroupsClaim)
	case !ok:
		return refuse("its claim “%s” is not a list of groups. Contact the operator of this server.", s.o.GroupsClaim)
	}
	grants := map[string][]SSOGrant{}
	for _, group := range groups {
		if grant, mapped := s.o.Grants[group]; mapped {
			grants[grant.Tenant] = append(grants[grant.Tenant], grant)
		}
	}
	switch tenants := slices.Sorted(maps.Keys(grants)); len(tenants) {
	case 0:
		return refuse("none of your groups has access to this server. Ask the operator of this server for access. Your groups: %s.", cmp.Or(cleanText(strings.Join(groups, ", ")), "none"))
	case 1:
		return combine(grants[tenants[0]]), nil
	default:
		return refuse("your groups are mapped to several tenants (%s), and a user can belong to only one. "+
			"Ask to be removed from the other groups.", strings.Join(tenants, ", "))
	}
}

func (p *person) label(claim string) string { return cleanText(p.claims.text(claim)) }

// cleanText normalizes a string from the identity provider for storage in a user's record. The result
// is a single line of at most access.MaxText bytes.
func cleanText(s string) string {
	s = strings.Join(strings.FieldsFunc(s, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }), " ")
	return strings.ToValidUTF8(s[:min(len(s), access.MaxText)], "")
}

func (p *person) hasName() bool { return p.label("email") != "" || p.label("preferred_username") != "" }

// signIn returns a sign-in request with the person's identity, user name, real name and email address.
func (p *person) signIn() access.ExternalSignIn {
	in := access.ExternalSignIn{Identity: p.Identity, Name: p.userName(), FirstName: p.label("given_name"), LastName: p.label("family_name"), Email: p.label("email")}
	if in.FirstName+in.LastName == "" {
		in.FirstName = p.label("name")
	}
	return in
}

// unverifiedSuffix is appended to every user name that is not a verified email address. It is not a
// valid mail domain, so such a name can never collide with an email address or with the local user
// admin.
const unverifiedSuffix = "@sso"

// userName returns the dormouse user name for a person. This is the person's email address if the
// provider has verified it, and otherwise a readable name that ends with unverifiedSuffix.
func (p *person) userName() string {
	const most = access.MaxUserName - len("-10000")
	email := p.label("email")
	verified := strings.Trim(string(p.claims["email_verified"]), `"`) == "true"
	if address, err := access.ParseUserName(email); err == nil && verified && strings.Contains(address, "@") && len(address) <= most {
		return address
	}
	name := toUserName(p.Subject)
	for _, candidate := range []string{p.label("preferred_username"), email, strings.ReplaceAll(p.label("name"), " ", ".")} {
		if valid, err := access.ParseUserName(candidate); err == nil {
			name = valid
			break
		}
	}
	name = strings.ReplaceAll(name, "@", "_")
	return name[:min(len(name), most-len(unverifiedSuffix))] + unverifiedSuffix
}

// toUserName converts s to the characters allowed in a user name, replacing every other character with
// an underscore.
func toUserName(s string) string {
	return strings.Map(func(r rune) rune {
		if valid, err := access.ParseUserName(string(r)); err == nil {
			return rune(valid[0])
		}
		return '_'
	}, s)
}
