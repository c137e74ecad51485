package endpoint

import (
	"strings"

	"dormouse/actors/firmware"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
)

// Defaultable lists the names of the device settings for which a tenant can configure a default value.
var Defaultable = []string{
	"awakeTimeRegistrationParameter", "lwm2mRequestTimeout", "serializationFormat", "binaryDeliveryEncoding",
	"enableResourceLevelTimestamp", retainOldValues, "disableInternalObjectInstanceActions",
	"fwUpdateDeliveryMethod", "fwUpdateSupportedDeviceProtocol", "fwUpdateResetMechanism",
	"fwResetStateMachineOnStart", "disableFirmwareStateMachine", firmware.VerifyVersionSetting,
}

// Defaults are the settings that apply to a tenant's devices unless a device has its own value. They are never written
// into a device's settings, and a Defaults is immutable.
type Defaults struct {
	values   platform.Fragments
	settings Settings
	on       map[string]bool // the Boolean settings, parsed in advance because notifications need them
}

// NewDefaults parses a tenant's default device settings from JSON fields. It returns an error if a value is invalid.
func NewDefaults(values platform.Fragments) (d *Defaults, err error) {
	d = &Defaults{values: values, on: map[string]bool{}}
	d.settings, err = Settings{Format: lwm2m.FormatNone}.With(values)
	for _, v := range values {
		d.on[v.Name] = d.settings.flag(v.Name)
	}
	return d, err
}

// defaults returns the defaults of the device's tenant, or nil if there are none.
func (e *Endpoint) defaults() *Defaults {
	if e.shard.Env.Defaults == nil {
		return nil
	}
	return e.shard.Env.Defaults(e.common().Tenant)
}

// has reports whether the named setting has a value. An empty string does not count as a value.
func (s *Settings) has(name string) bool {
	if !strings.Contains(s.Fragments, name) {
		return false
	}
	raw := storedFragments(s.Fragments).Get(name)
	return raw != nil && string(raw) != `""`
}

// settingsFor returns the Settings from which the named setting should be read. The device's own value takes
// precedence, then its gateway's value, and then the tenant's default. The name must be listed in Defaultable.
func (e *Endpoint) settingsFor(name string) *Settings {
	own := &e.reg().Settings
	if e.at.Gateway != 0 && !own.has(name) {
		return e.connOwner().settingsFor(name)
	}
	if d := e.defaults(); d != nil && d.values.Get(name) != nil && !own.has(name) {
		return &d.settings
	}
	return own
}

// flag returns the value of the named Boolean device setting. It falls back to the tenant's default, and then to false.
// The name must be listed in mappingFragments.
func (e *Endpoint) flag(name string) bool {
	if own := e.shard.flags.read(&e.common().Settings, name); own.given {
		return own.on
	}
	d := e.defaults()
	return d != nil && d.on[name]
}

// flagCache caches the Boolean settings from the most recently parsed device settings JSON. It avoids repeated parsing,
// because each message needs these settings several times and similar devices have identical JSON.
type flagCache struct {
	fragments string
	flags     map[string]ownFlag
}

type ownFlag struct{ given, on bool }

func (c *flagCache) read(s *Settings, name string) ownFlag {
	if !strings.Contains(s.Fragments, name) {
		return ownFlag{}
	}
	if c.fragments != s.Fragments {
		*c = flagCache{s.Fragments, map[string]ownFlag{}}
	}
	f, found := c.flags[name]
	if !found {
		members := storedFragments(s.Fragments)
		raw := members.Get(name)
		on, err := members.Bool(name)
		f = ownFlag{given: raw != nil && string(raw) != `""`, on: on && err == nil}
		c.flags[name] = f
	}
	return f
}

// preferredFormat returns the content format that is configured for the device. It falls back to the format of the
// device's gateway or tenant.
func (e *Endpoint) preferredFormat() lwm2m.Format {
	// The command `serialization` also sets the device's own format.
	if own := e.reg().Settings.Format; own != lwm2m.FormatNone {
		return own
	}
	return e.settingsFor("serializationFormat").Format
}

// fill returns a device's settings as JSON fields, with defaults added for the settings that it lacks. A nil receiver
// adds no defaults.
func (d *Defaults) fill(own *Settings) platform.Fragments {
	all := storedFragments(own.Fragments)
	if d == nil {
		return all
	}
	for _, v := range d.values {
		if !own.has(v.Name) {
			all = all.With(v.Name, v.Raw)
		}
	}
	return all
}
