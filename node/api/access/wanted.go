package access

import (
	"net/netip"
	"time"
)

// What is asked for: by clients, of whoever keeps the records.

// Request is what of an HTTP request says who makes it.
type Request struct {
	Authorization string     // the header
	Tenant        string     // that is acted in, from a header of its own; "": as Authorization says
	Source        netip.Addr // the peer

	Code    Secret // of the second factor, if Authorization has a password
	Purpose Purpose
	// Run is a random text that a command repeats in all of its requests. See ForRescue.
	Run string
}

// Purpose says what a request is for, as far as that affects its login.
type Purpose uint8

// The values of Purpose.
const (
	ForAnything Purpose = iota
	// ForRefresh is a request that a page makes on its own. It does not keep a session from becoming idle.
	ForRefresh
	// ForEnrolment also admits a user who has yet to set up a required second factor.
	ForEnrolment
	// ForRescue diagnoses or recovers the cluster. If the system group has no majority, the node relies on its own copy
	// of the users. It also checks the second factor locally, and accepts it for further requests of the same Run.
	ForRescue
)

// NewTenant is what a tenant is made of.
type NewTenant struct {
	ID     string `json:"id"`
	Name   string `json:"name,omitempty"`
	Quotas Quotas `json:"quotas"`
	// Details are what its administrators keep of it: contacts, and the like.
	Details Own `json:"details,omitempty"`
}

// TenantChange is what of a tenant changes; nil stays.
type TenantChange struct {
	Name    *string `json:"name,omitempty"`
	Status  *Status `json:"-"`
	Quotas  *Quotas `json:"quotas,omitempty"`
	Details *Own    `json:"details,omitempty"`
}

// NewUser is what a user is made of.
type NewUser struct {
	Name      string `json:"name"`
	FirstName string `json:"firstName,omitempty"`
	LastName  string `json:"lastName,omitempty"`
	Email     string `json:"email,omitempty"`
	Phone     string `json:"phone,omitempty"`
	Roles     Roles  `json:"roles"`
	Password  Secret `json:"-"` // "": none, he logs in by others' word
	Disabled  bool   `json:"disabled,omitempty"`
	Custom    Own    `json:"custom,omitempty"`

	Scope DeviceScope `json:"deviceScope,omitzero"`
}

// UserChange is what of a user changes; nil stays.
type UserChange struct {
	FirstName *string `json:"firstName,omitempty"`
	LastName  *string `json:"lastName,omitempty"`
	Email     *string `json:"email,omitempty"`
	Phone     *string `json:"phone,omitempty"`
	Roles     *Roles  `json:"roles,omitempty"`
	Enabled   *bool   `json:"enabled,omitempty"`
	Password  *Secret `json:"-"` // "" takes it away
	Custom    *Own    `json:"custom,omitempty"`

	Scope *DeviceScope `json:"deviceScope,omitempty"`
}

// Personal reports a change that who is logged in may make to himself, whatever else he may
// do: of what he alone reads.
func (c *UserChange) Personal() bool { return *c == UserChange{Custom: c.Custom} }

// NewToken is what a token is made of.
type NewToken struct {
	Label   string
	Scope   Permissions
	Expires time.Time // within a year
	Session bool      // of a browser
}

// Record is the audit entry of a change that others made: of devices, settings, and the
// like.
type Record struct {
	Activity, What string // device.removed, device/urn:imei:1
	Before, After  any    // shown as JSON, so without secrets; nil: there was or is none
}

// Deed is a Record with who did it.
type Deed struct {
	By Principal
	Record
}
