package admin

import (
	"encoding/json"

	"dormouse/actors/access"
	"dormouse/codec/platform"
)

// tenantDetails are stored with a tenant for its administrators. The server does not act on them.
type tenantDetails struct {
	Domain       string          `json:"domain,omitempty"`
	AdminName    string          `json:"adminName,omitempty"`
	AdminEmail   string          `json:"adminEmail,omitempty"`
	ContactName  string          `json:"contactName,omitempty"`
	ContactPhone string          `json:"contactPhone,omitempty"`
	Custom       json.RawMessage `json:"customProperties,omitempty"` // without the quotas
}

func detailsOf(t *access.Tenant) (d tenantDetails) {
	if t.Details != "" {
		_ = json.Unmarshal([]byte(t.Details), &d) // unreadable details are left out
	}
	return d
}

// withChange returns the details after a change. Quotas are left out of customProperties, because
// the tenant's record has its own field for them.
func (d tenantDetails) withChange(c *platform.TenantChange) (tenantDetails, error) {
	setIfGiven := func(field, value *string) {
		if value != nil {
			*field = *value
		}
	}
	setIfGiven(&d.Domain, c.Domain)
	setIfGiven(&d.AdminName, c.AdminName)
	setIfGiven(&d.AdminEmail, c.AdminEmail)
	setIfGiven(&d.ContactName, c.ContactName)
	setIfGiven(&d.ContactPhone, c.ContactPhone)
	if c.Custom == nil {
		return d, nil
	}
	f, err := platform.ParseFragments(c.Custom)
	if err != nil {
		return d, err
	}
	d.Custom = nil
	if f = f.Without("quotas"); len(f) > 0 {
		d.Custom = f.Append(nil)
	}
	return d, nil
}

// encode returns the details as they are stored, or "" if there are none.
func (d tenantDetails) encode() (access.Own, error) {
	b, err := json.Marshal(d)
	if err != nil || string(b) == "{}" {
		return "", err
	}
	return access.Own(b), nil
}

// describesOnlyFirstUser reports whether the details hold only the name and email of the first
// user. That user's record has them too, so a cluster whose format level cannot store details may
// drop them.
func (d tenantDetails) describesOnlyFirstUser() bool {
	return d.Domain == "" && d.ContactName == "" && d.ContactPhone == "" && d.Custom == nil
}

// addTo adds the details to a tenant as the API shows it.
func (d tenantDetails) addTo(t *platform.Tenant) {
	if d.Domain != "" {
		t.Domain = d.Domain
	}
	t.AdminName, t.AdminEmail, t.ContactName, t.ContactPhone = d.AdminName, d.AdminEmail, d.ContactName, d.ContactPhone
	if d.Custom == nil {
		return
	}
	shown, shownErr := platform.ParseFragments(t.Custom)
	stored, storedErr := platform.ParseFragments(d.Custom)
	if shownErr == nil && storedErr == nil {
		t.Custom = shown.Merge(stored).Append(nil)
	}
}
