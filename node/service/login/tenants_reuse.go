package login

import (
	"fmt"
	"strings"

	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// A node's settings name tenants by ID, and outlive them. This file keeps such a setting from passing unnoticed to a new
// tenant with the ID of a removed one, which may belong to another customer.

// InheritSettings is the code of the confirmation for creating such a tenant.
const InheritSettings = "inherit-settings"

// removal records that a tenant has been removed. It lasts until another tenant gets the ID.
type removal struct {
	Removed int64 `json:"removed"` // Unix milliseconds
}

func (c *change) noteRemoval(id string) {
	c.putRecord(removalKey(id), removal{c.Now.UnixMilli()})
}

func (c *change) forgetRemoval(id string) {
	c.Batch.Delete(wire.ClassDefinition, removalKey(id))
}

// confirmReuse returns an error if a new tenant would inherit the settings of a removed one without a confirmation.
// It leaves a request that is forbidden or invalid to the leader, which rejects it.
func (s *Service) confirmReuse(consent api.Consent, by *access.Principal, name string) error {
	id, err := access.ParseTenantID(name)
	isValid := err == nil && by.Must(access.PlatformAdmin) == nil
	if !isValid || s.o.SettingsForTenant == nil {
		return nil
	}
	settings := s.o.SettingsForTenant(id)
	if len(settings) == 0 {
		return nil
	}
	// This node may not have seen the removal yet. In that case it still has the tenant.
	_, exists, err := s.tenant(id)
	if err != nil {
		return err
	}
	if exists {
		return tenantExists(id)
	}
	var earlier removal
	err = s.readRecord(removalKey(id), &earlier)
	if err != nil || earlier.Removed == 0 {
		return err
	}
	return consent.Require(platform.Effect{
		Code: InheritSettings,
		Message: fmt.Sprintf("A tenant with the ID %q was removed earlier. The people or devices that were admitted to it by %s "+
			"would also be admitted to the new tenant. If that is not intended, choose another ID or change the settings first.",
			id, strings.Join(settings, " and ")),
	})
}

func tenantExists(id string) error {
	return api.Refuse(api.ErrConflict, "The tenant %q already exists.", id)
}
