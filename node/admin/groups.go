package admin

import (
	"math/bits"
	"net/http"
	"path"
	"strconv"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// The roles of users are groups of the platform, each with the platform's roles that mean
// what it allows: its clients look for those. A group's ID is the place of the role, from 1.

var platformRoles = []struct {
	needs access.Permissions
	id    string
}{
	{access.InventoryRead, "ROLE_INVENTORY_READ"}, {access.InventoryWrite, "ROLE_INVENTORY_CREATE"}, {access.InventoryWrite, "ROLE_INVENTORY_ADMIN"},
	{access.InventoryRead, "ROLE_IDENTITY_READ"}, {access.InventoryWrite, "ROLE_IDENTITY_ADMIN"},
	{access.OperationRead, "ROLE_DEVICE_CONTROL_READ"}, {access.OperationCreate, "ROLE_DEVICE_CONTROL_ADMIN"},
	{access.OperationRead, "ROLE_BULK_OPERATION_READ"}, {access.OperationCreate, "ROLE_BULK_OPERATION_ADMIN"},
	{access.DataRead, "ROLE_MEASUREMENT_READ"}, {access.DataWrite, "ROLE_MEASUREMENT_ADMIN"},
	{access.DataRead, "ROLE_EVENT_READ"}, {access.DataWrite, "ROLE_EVENT_ADMIN"},
	{access.DataRead, "ROLE_ALARM_READ"}, {access.DataWrite, "ROLE_ALARM_ADMIN"},
	{access.UserRead, "ROLE_USER_MANAGEMENT_READ"}, {access.UserAdmin, "ROLE_USER_MANAGEMENT_ADMIN"},
	{access.TenantAdmin, "ROLE_TENANT_ADMIN"}, {access.TenantAdmin, "ROLE_NOTIFICATION_2_ADMIN"}, {access.AuditRead, "ROLE_AUDIT_READ"},
	{access.PlatformAdmin, "ROLE_TENANT_MANAGEMENT_READ"}, {access.PlatformAdmin, "ROLE_TENANT_MANAGEMENT_ADMIN"},
}

// groupRoutes list the roles, and give them to users.
func (s *site) groupRoutes() []route {
	return inArea("user", []route{
		{id: "listGroups", method: "GET", path: "/user/{tenant}/groups", serve: need(access.UserRead, withInput(s.actingFor, s.listGroups)), scope: denied,
			summary: "List the roles, which Cumulocity IoT calls groups", query: pagingParams, answer: pageSchema("groups", shared("Group"))},
		{id: "addUserToGroup", method: "POST", path: "/user/{tenant}/groups/{group}/users", serve: need(access.UserAdmin, withParsedBody(platform.ParseUserReference, s.joinGroup)), scope: denied,
			summary: "Assign a role to a user", body: shared("UserReference"), example: `{"user":{"self":"/user/management/users/ann"}}`,
			status: http.StatusCreated, answer: shared("GroupMember"), quotaFree: true},
		{id: "removeUserFromGroup", method: "DELETE", path: "/user/{tenant}/groups/{group}/users/{id}", serve: need(access.UserAdmin, s.leaveGroup), scope: denied,
			summary: "Remove a role from a user"},
	})
}

func groupsOf(roles access.Roles, tenant, base string) (list []platform.Group) {
	for ; roles != 0; roles &= roles - 1 {
		one := roles & -roles
		var granted []string
		for _, r := range platformRoles {
			if access.Allows(one, r.needs) {
				granted = append(granted, r.id)
			}
		}
		list = append(list, platform.NewGroup(tenant, base, int64(bits.TrailingZeros16(uint16(one)))+1, one.String(), granted))
	}
	return list
}

// groupCount is the number of user groups, whose IDs begin at 1.
var groupCount = uint64(bits.OnesCount16(uint16(access.AllRoles)))

// groupOf is the role that the group of an address is.
func groupOf(r *http.Request) (access.Roles, error) {
	n, err := strconv.ParseUint(r.PathValue("group"), 10, 8)
	if err != nil || n < 1 || n > groupCount {
		return 0, api.Refuse(api.ErrNotFound, "There is no group %q.", r.PathValue("group"))
	}
	return 1 << (n - 1), nil
}

// listGroups needs no pages: there are as many as roles.
func (s *site) listGroups(_ http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	g, err := pagingOf(r)
	if err != nil {
		return answer{}, err
	}
	list, err := cutSorted(g.page(), groupsOf(access.AllRoles, by.Tenant, baseOf(r)), func(g *platform.Group) string { return strconv.FormatInt(g.ID, 10) })
	return pageOf(r, platform.GroupsList, platform.MediaGroups, g, list, appendPlain, err)
}

// joinGroup gives a role to the user whose address is in the body.
func (s *site) joinGroup(_ http.ResponseWriter, r *http.Request, self string) (answer, error) {
	u, a, err := s.regroup(r, path.Base(self), func(has, group access.Roles) access.Roles { return has | group })
	if err != nil {
		return answer{}, err
	}
	return answer{status: http.StatusCreated, media: platform.MediaUserReference, body: platform.Encode(platform.GroupMember{Self: u.Self, User: u}), location: a}, nil
}

func (s *site) leaveGroup(_ http.ResponseWriter, r *http.Request) (answer, error) {
	_, _, err := s.regroup(r, r.PathValue("id"), func(has, group access.Roles) access.Roles { return has &^ group })
	return answer{}, err
}

// regroup changes the roles of a user, if nobody else has meanwhile.
func (s *site) regroup(r *http.Request, name string, change func(has, group access.Roles) access.Roles) (u platform.User, address string, err error) {
	by, err := s.actingFor(r)
	if err != nil {
		return u, "", err
	}
	group, err := groupOf(r)
	if err != nil {
		return u, "", err
	}
	before, err := s.Access.User(by, name)
	if err != nil {
		return u, "", err
	}
	roles := change(before.Roles, group)
	after, err := s.Access.ChangeUser(r.Context(), by, name, access.UserChange{Roles: &roles}, before.Revision)
	if err != nil {
		return u, "", err
	}
	u = s.showUser(r, &after)
	return u, baseOf(r) + r.URL.EscapedPath() + "/" + u.Name, nil
}
