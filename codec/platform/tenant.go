package platform

import (
	"cmp"
	"encoding/json"
	"strings"
)

// TenantStatus is whether a tenant is served.
type TenantStatus string

const (
	TenantActive    TenantStatus = "ACTIVE"
	TenantSuspended TenantStatus = "SUSPENDED"
)

// Tenant is a tenant as the API shows it.
type Tenant struct {
	ID           string          `json:"id"`
	Self         string          `json:"self"`
	Domain       string          `json:"domain,omitempty"` // the name under which the tenant is reached
	Company      string          `json:"company,omitempty"`
	Status       TenantStatus    `json:"status,omitempty"`
	AdminName    string          `json:"adminName,omitempty"` // the name of the first user
	AdminEmail   string          `json:"adminEmail,omitempty"`
	ContactName  string          `json:"contactName,omitempty"`
	ContactPhone string          `json:"contactPhone,omitempty"`
	Parent       string          `json:"parent,omitempty"` // the ID of the tenant that created this one
	Created      Timestamp       `json:"creationTime,omitzero"`
	MakesTenants bool            `json:"allowCreateTenants"`
	Applications Applications    `json:"applications"`
	Custom       json.RawMessage `json:"customProperties,omitempty"`
}

// CurrentTenant is the caller's own tenant as the API shows it.
type CurrentTenant struct {
	Name         string          `json:"name"` // the tenant's ID
	Domain       string          `json:"domainName"`
	MakesTenants bool            `json:"allowCreateTenants"`
	Parent       string          `json:"parent,omitempty"`
	Self         string          `json:"self"`
	Applications Applications    `json:"applications"`
	Custom       json.RawMessage `json:"customProperties,omitempty"`
}

// Applications lists a tenant's applications for Cumulocity's clients. The server has none.
type Applications struct {
	Self       string      `json:"self"`
	References [0]struct{} `json:"references"`
}

// Link sets the links of t.
func (t *Tenant) Link(base string) {
	t.Self = base + TenantAddress(t.ID)
	t.Applications.Self = t.Self + "/applications"
}

// AsCurrent returns t in the form of the caller's own tenant.
func (t *Tenant) AsCurrent(base string) CurrentTenant {
	return CurrentTenant{t.ID, t.Domain, t.MakesTenants, t.Parent, base + CurrentTenantPath, t.Applications, t.Custom}
}

// Bounds of a tenant, in bytes.
const (
	MaxTenantID   = 32
	maxTenantText = 256
)

const (
	// CurrentTenantPath is where users find their tenant.
	CurrentTenantPath = "/tenant/currentTenant"
	// TenantsPath is where all tenants are.
	TenantsPath = "/tenant/tenants"
)

// TenantsList is the name of the list in a page of tenants.
const TenantsList = "tenants"

// TenantAddress is where one tenant is.
func TenantAddress(id string) string { return TenantsPath + "/" + segment(id) }

// TenantChange is what a client wants of a tenant: of a new one or, with nil for
// what stays, of one that there is. Its texts are not to be logged.
type TenantChange struct {
	ID            *string         `json:"id,omitempty"` // of a new tenant; nil lets the server choose
	Domain        *string         `json:"domain,omitempty"`
	Company       *string         `json:"company,omitempty"`
	Status        *TenantStatus   `json:"status,omitempty"`
	AdminName     *string         `json:"adminName,omitempty"`
	AdminPassword *string         `json:"adminPass,omitempty"`
	AdminEmail    *string         `json:"adminEmail,omitempty"`
	ContactName   *string         `json:"contactName,omitempty"`
	ContactPhone  *string         `json:"contactPhone,omitempty"`
	MakesTenants  *bool           `json:"-"` // the server does not let it change
	Custom        json.RawMessage `json:"customProperties,omitempty"`
}

// ParseTenantChange reads the body of a POST or PUT. Members that are the
// server's are passed over. Errors never quote the password.
func ParseTenantChange(body []byte) (c TenantChange, err error) {
	r := newReader(body)
	c = TenantChange{
		ID: r.pointer("id"), Domain: r.pointer("domain"), Company: r.pointer("company"),
		AdminName: r.pointer("adminName"), AdminPassword: r.pointer("adminPass"), AdminEmail: r.pointer("adminEmail"),
		ContactName: r.pointer("contactName"), ContactPhone: r.pointer("contactPhone"),
		MakesTenants: r.flag("allowCreateTenants"), Custom: r.own("customProperties"),
	}
	if c.AdminPassword == nil { // the documentation has both names
		c.AdminPassword = r.pointer("adminPassword")
	}
	if status := r.text("status"); status != "" {
		s := TenantStatus(status)
		c.Status = &s
	}
	if err := cmp.Or(r.err, c.check()); err != nil {
		return TenantChange{}, err
	}
	return c, nil
}

func (c *TenantChange) check() error {
	if c.Status != nil && *c.Status != TenantActive && *c.Status != TenantSuspended {
		return wrongShape("status %.40q is not valid: it must be ACTIVE or SUSPENDED", string(*c.Status))
	}
	var faults []error
	if c.ID != nil {
		faults = append(faults, CheckTenantID(*c.ID))
	}
	if c.AdminName != nil {
		faults = append(faults, CheckUserName(*c.AdminName))
	}
	if c.AdminPassword != nil {
		faults = append(faults, bounded("adminPass", *c.AdminPassword, MaxPassword))
	}
	for _, t := range []struct {
		name  string
		value *string
	}{{"domain", c.Domain}, {"company", c.Company}, {"adminEmail", c.AdminEmail}, {"contactName", c.ContactName}, {"contactPhone", c.ContactPhone}} {
		if t.value != nil && len(*t.value) > maxTenantText {
			faults = append(faults, wrongShape("%s has %d bytes, but the limit is %d", Field(t.name), len(*t.value), maxTenantText))
		}
	}
	return cmp.Or(faults...)
}

// CheckTenantID refuses what cannot be the ID of a tenant: it has a letter first,
// then letters, digits, - and _. It stands before the slash of a log-in.
func CheckTenantID(id string) error {
	if err := bounded("id", id, MaxTenantID); err != nil {
		return err
	}
	letter := func(c byte) bool { return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' }
	for i := range len(id) {
		if c := id[i]; !letter(c) && (i == 0 || (c < '0' || c > '9') && !strings.ContainsRune("-_", rune(c))) {
			return wrongShape("id %q is not a valid tenant ID: it must begin with a letter, "+
				"and contain only letters, digits, - and _", id)
		}
	}
	return nil
}
