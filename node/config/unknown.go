package config

import (
	"fmt"
	"slices"
	"strconv"

	"dormouse/node/api/access"
)

// setUnknown reads true, false, or the tenant that unknown devices go to. Words that
// elsewhere mean true or false are taken for neither.
func setUnknown(c *Config, s string) error {
	tenant, err := access.ParseTenantID(s)
	switch {
	case tenant == "true", tenant == "false": // in any case of letters
		c.AcceptUnknown, c.UnknownTenant = tenant == "true", ""
		return nil
	case err != nil, slices.Contains([]string{"0", "1", "yes", "no", on, off}, tenant):
		return fmt.Errorf("%q is not valid: it must be true, false or a tenant ID", s)
	}
	c.AcceptUnknown, c.UnknownTenant = true, access.Stored(tenant)
	return nil
}

func showUnknown(c *Config) string {
	if c.AcceptUnknown && c.UnknownTenant != "" {
		return c.UnknownTenant
	}
	return strconv.FormatBool(c.AcceptUnknown)
}
