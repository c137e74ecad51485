package admin

import (
	"encoding/json"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
)

// tenantDetails holds descriptive information that is stored with a tenant for its administrators. It
// has no effect on the server's behaviour.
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

// withChange returns a copy of the details with the change c applied. Quotas are removed from
// customProperties, because the tenant's record stores them in a separate field. The other
// custom properties are merged: null removes one of them, and an empty object removes all.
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
	if len(f) > 0 {
		stored, _ := platform.ParseFragments(d.Custom) // the tenant may have none
		f = stored.Merge(f.Without("quotas"))
	}
	d.Custom = nil
	if len(f) > 0 {
		d.Custom = f.Append(nil)
	}
	return d, nil
}

// encode returns the tenant details as JSON for storage, or "" if all fields are empty.
func (d tenantDetails) encode() (access.Own, error) {
	b, err := json.Marshal(d)
	if err != nil || string(b) == "{}" {
		return "", err
	}
	return access.Own(b), nil
}

// addTo copies the details into t, the API representation of the tenant.
func (d tenantDetails) addTo(t *platform.Tenant) {
	if d.Domain != "" {
		t.Domain = d.Domain
	}
	t.AdminName = d.AdminName
	t.AdminEmail = d.AdminEmail
	t.ContactName = d.ContactName
	t.ContactPhone = d.ContactPhone
	if d.Custom == nil {
		return
	}
	shown, shownErr := platform.ParseFragments(t.Custom)
	stored, storedErr := platform.ParseFragments(d.Custom)
	if shownErr == nil && storedErr == nil {
		t.Custom = shown.Merge(stored).Append(nil)
	}
}
