package settings

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

type record struct {
	Name  string          `json:"name"`
	Value json.RawMessage `json:"value"`
}

var defaultsKind = system.NewKind("deviceDefault", access.TenantAdmin, len(endpoint.Defaultable), func(r *record) error {
	_, err := Canonical(r.Name, r.Value)
	return err
}).KeptByRestore()

// Canonical validates the default value of a device setting, by the same rules as a value entered for a
// single device. It returns the value as it would appear in the device's inventory JSON. It returns nil for
// null and for an empty string, which both mean that there is no default.
func Canonical(name string, value json.RawMessage) (json.RawMessage, error) {
	if !slices.Contains(endpoint.Defaultable, name) {
		return nil, fmt.Errorf("%.60q cannot have a default; the settings that can have one are: %s", name, strings.Join(endpoint.Defaultable, ", "))
	}
	if string(value) == "null" || string(value) == `""` {
		return nil, nil
	}
	if name == firmware.VerifyVersionSetting { // the only one that is no field of a device configuration
		if string(value) != "true" && string(value) != "false" {
			return nil, platform.Messagef("%s: %.60s is not valid: it must be true or false", platform.Field(name), value)
		}
		return value, nil
	}
	d := provision.Device{}.WithFragments(platform.Fragments{{Name: name, Raw: value}})
	read := d.Fragments().Get(name)
	replaced := read[0] == '"' && !strings.EqualFold(string(read), string(value)) // a device configuration accepts other spellings of a choice
	if string(read) == "null" || replaced {
		return nil, platform.Messagef("%s: %.60s is not valid: it must be %s", platform.Field(name), value, describeAllowedValues(name))
	}
	_, err := endpoint.NewDefaults(platform.Fragments{{Name: name, Raw: read}})
	return read, err
}

// describeAllowedValues describes the valid values of a setting, for use in an error message.
func describeAllowedValues(name string) string {
	fields := provision.Fields()
	switch f := fields[slices.IndexFunc(fields, func(f provision.Field) bool { return f.Name == name })]; f.Kind {
	case provision.KindInteger:
		return fmt.Sprintf("a whole number of %s from %d to %d", f.Unit, f.Min, f.Max)
	case provision.KindChoice:
		return "one of " + strings.Join(f.Values, ", ")
	}
	return "true or false"
}

// Defaults implements api.DeviceDefaults. It keeps the default device settings in the system group, the Raft
// group that is replicated to every node.
type Defaults struct{ Group *system.Group }

var _ api.DeviceDefaults = Defaults{}

// Defaults returns the default device settings that a tenant has stored. It implements
// api.DeviceDefaults.
func (s Defaults) Defaults(tenant string) (values platform.Fragments, err error) {
	list, err := defaultsKind.List(s.Group, tenant, "", len(endpoint.Defaultable))
	for _, d := range list {
		values = append(values, platform.Fragment{Name: d.Name, Raw: d.Record.Value})
	}
	return values, err
}

// ChangeDefaults validates and stores the given default settings of the caller's tenant, either all or
// none. A null value removes a default. The method implements api.DeviceDefaults.
func (s Defaults) ChangeDefaults(ctx context.Context, by *access.Principal, change platform.Fragments) error {
	stored, err := s.Defaults(by.Tenant)
	if err != nil {
		return err
	}
	var edits []system.Edit
	for _, c := range change {
		switch value, err := Canonical(c.Name, c.Raw); {
		case err != nil:
			return api.Refuse(api.ErrUnprocessable, "%v.", err)
		case value != nil:
			edits = append(edits, defaultsKind.Storing(c.Name, record{c.Name, value}, 0))
		case stored.Get(c.Name) != nil:
			edits = append(edits, defaultsKind.Removing(c.Name, 0))
		}
	}
	if len(edits) > 0 {
		_, err = s.Group.Define(ctx, by, edits...)
	}
	return err
}

// Cache holds the default device settings of all tenants in memory, because the code that handles device
// messages must not wait for the store. The zero value is an empty cache.
type Cache struct{ snapshots system.Cache[snapshot] }

type snapshot struct {
	byTenant map[string]*endpoint.Defaults
	since    time.Time // when it was read
}

// LastChange returns when the cache was last loaded with any defaults, or the zero time.
func (c *Cache) LastChange() time.Time {
	if s := c.snapshots.Last(); len(s.byTenant) > 0 {
		return s.since
	}
	return time.Time{}
}

// Of returns the cached device defaults of a tenant, or nil if the tenant has none. It serves as a
// callback for endpoint.Env.
func (c *Cache) Of(tenant string) *endpoint.Defaults {
	return c.snapshots.Last().byTenant[tenant]
}

// Refresh reloads the default device settings of all tenants from the store, if any stored definition has
// changed since the last load. The callback tenants must return the tenant names in the form used in stored
// records. After an error, the cache is unchanged.
func (c *Cache) Refresh(from Defaults, tenants func() ([]string, error)) error {
	_, err := c.snapshots.Current(from.Group, func() (*snapshot, error) { return from.readSnapshot(tenants) })
	return err
}

func (s Defaults) readSnapshot(tenants func() ([]string, error)) (*snapshot, error) {
	next := &snapshot{byTenant: map[string]*endpoint.Defaults{}}
	all, err := tenants()
	for _, tenant := range all {
		values, failed := s.Defaults(cmp.Or(tenant, access.Management))
		if failed == nil && len(values) > 0 {
			next.byTenant[tenant], failed = endpoint.NewDefaults(values)
		}
		err = errors.Join(err, failed)
	}
	next.since = time.Now()
	return next, err
}
