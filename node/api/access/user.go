package access

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"time"

	"dormouse/codec/wire"
)

// User is the stored record (wire.ClassUser, key: UserKey).
type User struct {
	Tenant          string    `json:"tenant"`
	Name            string    `json:"userName"`
	FirstName       string    `json:"firstName,omitempty"`
	LastName        string    `json:"lastName,omitempty"`
	Email           string    `json:"email,omitempty"`
	Phone           string    `json:"phone,omitempty"`
	Roles           Roles     `json:"-"`
	Enabled         bool      `json:"enabled"`
	Hash            Secret    `json:"-"` // of the password, "" for none: then he logs in by others' word alone
	Created         time.Time `json:"created"`
	PasswordChanged time.Time `json:"lastPasswordChange,omitzero"`
	Revision        uint64    `json:"revision,string"`
	Custom          Own       `json:"customProperties,omitempty"`
	Identity        Identity  `json:"singleSignOn,omitzero"`

	Scope DeviceScope `json:"-"` // the device groups to which the user is limited
}

// MarshalJSON is the user as audit entries show him: without the hash.
func (u User) MarshalJSON() ([]byte, error) {
	type plain User
	return json.Marshal(struct {
		plain
		Roles        []string `json:"roles"`
		DeviceGroups []string `json:"deviceGroups,omitzero"`
	}{plain(u), u.Roles.Names(), u.Scope.IDs()})
}

// Check says whether the record may be stored. ErrInvalid is wrapped.
func (u *User) Check() error {
	tenant, err := ParseTenantID(u.Tenant)
	if err != nil {
		return err
	}
	name, err := ParseUserName(u.Name)
	if err != nil {
		return err
	}
	if tenant != u.Tenant || name != u.Name {
		return invalid("tenant IDs and user names must be stored in lower case")
	}
	for _, t := range [][2]string{{"firstName", u.FirstName}, {"lastName", u.LastName}, {"email", u.Email}, {"phone", u.Phone}} {
		if err := checkText(t[0], t[1]); err != nil {
			return err
		}
	}
	if u.Hash != "" {
		if _, err := parseHash(u.Hash); err != nil {
			return err
		}
	}
	if err := u.Roles.In(u.Tenant); err != nil {
		return err
	}
	return u.Scope.check(u.Roles)
}

const flagEnabled = 1

// Append appends the stored form (docs/formats/access.md).
func (u *User) Append(dst []byte) []byte {
	var flags byte
	if u.Enabled {
		flags |= flagEnabled
	}
	start := len(dst)
	dst = binary.AppendUvarint(append(dst, version, flags), uint64(u.Roles))
	for _, s := range []string{u.FirstName, u.LastName, u.Email, u.Phone, string(u.Hash)} {
		dst = wire.AppendText(dst, s)
	}
	dst = wire.AppendTime(wire.AppendTime(dst, u.Created), u.PasswordChanged)
	dst = binary.AppendUvarint(dst, u.Revision)
	if u.Scope.Limited() {
		dst[start] = withDeviceScope
		for _, s := range []string{string(u.Custom), u.Identity.Issuer, u.Identity.Subject, u.Scope.groups} {
			dst = wire.AppendText(dst, s)
		}
		return dst
	}
	if u.IsExternal() {
		dst[start] = withIdentity
		return wire.AppendText(wire.AppendText(wire.AppendText(dst, string(u.Custom)), u.Identity.Issuer), u.Identity.Subject)
	}
	return u.Custom.append(dst, start)
}

// ParseUser reads what Append wrote. ErrRecord is wrapped.
func ParseUser(tenant, name string, b []byte) (u User, err error) {
	f := wire.NewFields(b)
	v, flags, roles := f.Byte(), f.Byte(), f.Uvarint()
	u = User{
		Tenant: tenant, Name: name, Enabled: flags&flagEnabled != 0, Roles: Roles(roles),
		FirstName: f.Text(), LastName: f.Text(), Email: f.Text(), Phone: f.Text(),
	}
	h := f.Text()
	u.Created, u.PasswordChanged, u.Revision = f.Time(), f.Time(), f.Uvarint()
	if v == withDeviceScope {
		u.Custom, u.Identity = Own(f.Text()), Identity{f.Text(), f.Text()}
		u.Scope, v = DeviceScope{limited: true, groups: f.Text()}, version
	} else if v == withIdentity {
		u.Custom, u.Identity = Own(f.Text()), Identity{f.Text(), f.Text()}
		if u.Identity.Issuer != "" && u.Identity.Subject != "" { // otherwise the version is refused
			v = version
		}
	} else {
		u.Custom, v = ownOf(&f, v)
	}
	if err := ended(&f, v, "user"); err != nil {
		return User{}, err
	}
	if flags&^flagEnabled != 0 || roles >= uint64(rolesEnd) || u.Check() != nil {
		return User{}, fmt.Errorf("%w: the stored user is not valid", ErrRecord)
	}
	u.Hash = Secret(h) // not checked, which takes time at each request: one that is none has no password
	return u, nil
}
