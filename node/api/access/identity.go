package access

import (
	"crypto/sha256"
	"net/netip"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Identity identifies a person at an OpenID Connect provider. Local users have the zero Identity.
type Identity struct {
	Issuer  string `json:"issuer"`
	Subject string `json:"subject"`
}

// IsExternal reports whether the user comes from single sign-on.
func (u *User) IsExternal() bool { return u.Identity != Identity{} }

// withIdentity is the version number of a stored user record that ends with an Identity. Such records
// are written from format level 3 on.
const withIdentity = 3

// IdentityKey returns the storage key, in wire.ClassDefinition, of the record that maps a single
// sign-on identity to a user of the tenant.
func IdentityKey(tenant string, id Identity) []byte {
	sum := sha256.Sum256(wire.AppendText(wire.AppendText(nil, id.Issuer), id.Subject))
	return append([]byte(tenant+"\x00identity\x00"), sum[:]...)
}

// SignOnGrant is one setting that gives the members of a group at the identity provider access to a tenant.
type SignOnGrant struct {
	Group  string `json:"group"`
	Tenant string `json:"tenant"`
	Roles  Roles  `json:"roles"`
	// DeviceGroup is the ID of the device group to which the members are limited, or 0 for the whole tenant.
	DeviceGroup ids.Object `json:"deviceGroup,omitempty"`
}

// ExternalSignIn describes a single sign-on attempt: the details that the provider reported about the
// person, and the tenant and roles that the operator's configuration grants to that person.
type ExternalSignIn struct {
	Identity Identity `json:"identity"`
	// PreviousIssuers are earlier addresses of the same provider, separated by spaces. The person's
	// users under these issuers are linked to Identity.
	PreviousIssuers string `json:"previousIssuers,omitempty"`
	// Tenant is the tenant to which the person is granted access, or "" if no access is granted.
	Tenant string `json:"tenant,omitempty"`
	Roles  Roles  `json:"roles,omitempty"`
	// Scope holds the device groups to which the person is limited.
	Scope DeviceScope `json:"deviceScope,omitzero"`
	// Grants are the settings from which Tenant, Roles and Scope result. They are stored from format level 8 on.
	Grants []SignOnGrant `json:"grants,omitempty"`
	// Name is the user name to create at the first sign-in. If the name is taken, a number is appended.
	Name      string `json:"name,omitempty"`
	FirstName string `json:"firstName,omitempty"`
	LastName  string `json:"lastName,omitempty"`
	Email     string `json:"email,omitempty"`

	Browser string        `json:"browser,omitempty"` // the label of the session
	Source  netip.Addr    `json:"source"`
	Life    time.Duration `json:"life,omitempty"` // lifetime of the session
}
