package platform

import (
	"cmp"
	"fmt"
)

// GroupsList is the name of the list in a page of groups.
const GroupsList = "groups"

// A Group is a user group of Cumulocity. Each stands for one of the server's access roles.
type Group struct {
	ID    int64          `json:"id"`
	Name  string         `json:"name"`
	Self  string         `json:"self"`
	Roles RoleReferences `json:"roles"`
}

// A Role is a permission of Cumulocity, such as ROLE_INVENTORY_READ.
type Role struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	Self string `json:"self"`
}

// RoleReferences lists the roles of a user or a group.
type RoleReferences struct {
	Self       string          `json:"self"`
	References []RoleReference `json:"references"`
}

// A RoleReference is an entry of RoleReferences.
type RoleReference struct {
	Role Role   `json:"role"`
	Self string `json:"self"`
}

// GroupReferences lists the groups of a user.
type GroupReferences struct {
	Self       string           `json:"self"`
	References []GroupReference `json:"references"`
}

// A GroupReference is an entry of GroupReferences.
type GroupReference struct {
	Group Group  `json:"group"`
	Self  string `json:"self"`
}

// A GroupMember is the response to adding a user to a group.
type GroupMember struct {
	Self string `json:"self"`
	User User   `json:"user"`
}

// NewGroup returns a tenant's group with the given roles, and with all its links.
func NewGroup(tenant, base string, id int64, name string, roles []string) Group {
	g := Group{ID: id, Name: name, Self: fmt.Sprintf("%s/user/%s/groups/%d", base, segment(tenant), id)}
	g.Roles = RoleReferences{g.Self + "/roles", []RoleReference{}}
	for _, role := range roles {
		shown := Role{role, role, base + "/user/roles/" + segment(role)}
		g.Roles.References = append(g.Roles.References, RoleReference{shown, g.Roles.Self + "/" + segment(role)})
	}
	return g
}

// PasswordChange is the request that sets a password. Users who change their own must also send the current one.
type PasswordChange struct {
	Current string `json:"currentUserPassword,omitempty"`
	New     string `json:"newPassword"`
}

// ParseUserReference reads {"user":{"self":…}}, by which a user is put into a group, and
// returns the address, or the userName or id where there is none.
func ParseUserReference(body []byte) (string, error) {
	r := newReader(body)
	user := r.object("user")
	if user != nil {
		r.fault(r.fragments.Only("user", "self"))
	}
	if r.err == nil && user != nil {
		r.fragments, r.err = ParseFragments(user)
		for _, name := range []string{"self", "userName", "id"} {
			if s := r.text(name); s != "" || r.err != nil {
				return s, r.err
			}
		}
	}
	return "", cmp.Or(r.err, wrongShape("user.self is missing"))
}

// ParsePasswordChange reads the body by which a password is set. The old one is "" where
// it is not said. Errors quote neither.
func ParsePasswordChange(body []byte) (old, fresh string, err error) {
	r := newReader(body)
	old, fresh = r.text("currentUserPassword"), r.text("newPassword")
	return old, fresh, cmp.Or(r.err, bounded("newPassword", fresh, MaxPassword), r.fragments.Only("currentUserPassword", "newPassword", "passwordStrength"))
}

// ParseNames reads a member of a body that is a list of texts; nil where there is none.
func ParseNames(body []byte, member string) ([]string, error) {
	r := newReader(body)
	names := r.names(member)
	return names, r.err
}
