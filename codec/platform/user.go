package platform

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/mail"
	"slices"
	"strings"
)

// Bounds of a user, in bytes.
const (
	MaxUserName = 254
	MaxPassword = 256
	maxPerson   = 254 // of each other text
)

// User is a user as the API shows it. It never has the password.
type User struct {
	ID              string          `json:"id"` // the same as Name
	Self            string          `json:"self"`
	Name            string          `json:"userName"` // unique within the tenant
	FirstName       string          `json:"firstName,omitempty"`
	LastName        string          `json:"lastName,omitempty"`
	DisplayName     string          `json:"displayName,omitempty"`
	Email           string          `json:"email,omitempty"`
	Phone           string          `json:"phone,omitempty"`
	Enabled         bool            `json:"enabled"`
	ResetPassword   bool            `json:"shouldResetPassword"`
	PasswordChanged Timestamp       `json:"lastPasswordChange,omitzero"`
	Custom          json.RawMessage `json:"customProperties,omitempty"`
	DeviceGroups    []string        `json:"deviceGroups"`           // the IDs of the groups to which the user is limited; nil for no limit
	SingleSignOn    *SingleSignOn   `json:"singleSignOn,omitempty"` // nil for a user who has a password

	// The media type MediaCurrentUser has EffectiveRoles instead of Roles and Groups.
	Roles          RoleReferences  `json:"roles,omitzero"`
	Groups         GroupReferences `json:"groups,omitzero"`
	EffectiveRoles []Role          `json:"effectiveRoles,omitzero"`

	DevicePermissions struct{} `json:"devicePermissions"`
}

// SingleSignOn identifies a user at an identity provider.
type SingleSignOn struct {
	Issuer  string `json:"issuer"`
	Subject string `json:"subject"`
}

// Link makes u a member of the groups, and sets its links and the fields that follow from its names.
func (u *User) Link(tenant, base string, groups []Group) {
	u.ID = u.Name
	u.Self = base + UserAddress(tenant, u.Name)
	u.DisplayName = strings.TrimSpace(u.FirstName + " " + u.LastName)
	u.Roles = RoleReferences{u.Self + "/roles", []RoleReference{}}
	u.Groups = GroupReferences{u.Self + "/groups", []GroupReference{}}
	for _, g := range groups {
		u.Groups.References = append(u.Groups.References, GroupReference{g, fmt.Sprintf("%s/%d", u.Groups.Self, g.ID)})
	}
}

// AsCurrent returns u in the media type MediaCurrentUser, which lists each role of the user's groups once.
func (u User) AsCurrent(base string) User {
	u.EffectiveRoles = []Role{}
	for _, g := range u.Groups.References {
		for _, r := range g.Group.Roles.References {
			if !slices.Contains(u.EffectiveRoles, r.Role) {
				u.EffectiveRoles = append(u.EffectiveRoles, r.Role)
			}
		}
	}
	u.Self = base + CurrentUserPath
	u.Roles = RoleReferences{}
	u.Groups = GroupReferences{}
	return u
}

// CurrentUserPath is where users find themselves.
const CurrentUserPath = "/user/currentUser"

// UsersList is the name of the list in a page of users.
const UsersList = "users"

// UsersAddress is where the users of a tenant are.
func UsersAddress(tenant string) string { return "/user/" + segment(tenant) + "/users" }

// UserAddress is where one user is.
func UserAddress(tenant, name string) string { return UsersAddress(tenant) + "/" + segment(name) }

// UserChange is what a client wants of a user: of a new one or, with nil for
// what stays, of one that there is. Its texts are not to be logged.
type UserChange struct {
	Name        *string         `json:"userName,omitempty"` // of a new user
	Password    *string         `json:"password,omitempty"`
	FirstName   *string         `json:"firstName,omitempty"`
	LastName    *string         `json:"lastName,omitempty"`
	Email       *string         `json:"email,omitempty"`
	Phone       *string         `json:"phone,omitempty"`
	Enabled     *bool           `json:"enabled,omitempty"`
	Custom      json.RawMessage `json:"customProperties,omitempty"` // {} removes them
	AccessRoles []string        `json:"accessRoles,omitzero"`

	// DeviceGroups points to nil to end the user's limit to device groups. ParseUserChange does not set it.
	DeviceGroups *[]string `json:"deviceGroups,omitempty"`

	// The server reads these fields of Cumulocity only to reject what it does not support.
	ResetPassword   *bool `json:"-"`
	SendPasswordURL bool  `json:"-"`
}

// ParseNewUser reads the body of a POST to the users of a tenant.
func ParseNewUser(body []byte) (UserChange, error) {
	c, err := ParseUserChange(body)
	switch {
	case err != nil:
		return UserChange{}, err
	case c.Name == nil:
		return UserChange{}, wrongShape("%s is missing", Field("userName"))
	case c.Password == nil && !c.SendPasswordURL:
		return UserChange{}, wrongShape("%s is missing", Field("password"))
	}
	return c, nil
}

// ParseUserChange reads the body of a PUT. Members that are the server's, roles
// and groups are passed over. Errors name the member that is wrong, and never
// quote the password.
func ParseUserChange(body []byte) (c UserChange, err error) {
	r := newReader(body)
	c = UserChange{
		Name: r.pointer("userName"), Password: r.pointer("password"), FirstName: r.pointer("firstName"), LastName: r.pointer("lastName"),
		Email: r.pointer("email"), Phone: r.pointer("phone"), Enabled: r.flag("enabled"), ResetPassword: r.flag("shouldResetPassword"),
		SendPasswordURL: r.bool("sendPasswordResetEmail"), Custom: r.own("customProperties"),
	}
	c.AccessRoles = r.names("accessRoles")
	if err := cmp.Or(r.err, c.check()); err != nil {
		return UserChange{}, err
	}
	return c, nil
}

func (c *UserChange) check() error {
	if c.Name != nil {
		if err := CheckUserName(*c.Name); err != nil {
			return err
		}
	}
	if c.Password != nil {
		if err := bounded("password", *c.Password, MaxPassword); err != nil {
			return err
		}
	}
	for _, t := range []struct {
		name  string
		value *string
	}{{"firstName", c.FirstName}, {"lastName", c.LastName}, {"email", c.Email}, {"phone", c.Phone}} {
		if t.value != nil && len(*t.value) > maxPerson {
			return wrongShape("%s has %d bytes, but the limit is %d", Field(t.name), len(*t.value), maxPerson)
		}
	}
	if c.Email != nil && *c.Email != "" {
		if a, err := mail.ParseAddress(*c.Email); err != nil || a.Address != *c.Email {
			return wrongShape("%s must be an address such as ann@example.org", Field("email"))
		}
	}
	return nil
}

// CheckUserName refuses what cannot stand in HTTP Basic credentials or in an
// address: white space, control characters, and the platform's / + $ and colon.
func CheckUserName(name string) error {
	if err := bounded("userName", name, MaxUserName); err != nil {
		return err
	}
	if i := strings.IndexFunc(name, func(c rune) bool { return c <= ' ' || c == 0x7f || strings.ContainsRune("/+$:\u00a0\u2028\u2029", c) }); i >= 0 {
		return wrongShape("%s must not contain %q: white space, /, +, $ and colons are not allowed", Field("userName"), string([]rune(name[i:])[0]))
	}
	return nil
}
