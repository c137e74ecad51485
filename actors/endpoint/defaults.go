package endpoint

import (
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
)

// Defaultable are the settings for which a tenant may have a default.
var Defaultable = []string{
	"awakeTimeRegistrationParameter", "lwm2mRequestTimeout", "serializationFormat", "binaryDeliveryEncoding",
	"enableResourceLevelTimestamp", retainOldValues, "disableInternalObjectInstanceActions",
	"fwUpdateDeliveryMethod", "fwUpdateSupportedDeviceProtocol", "fwUpdateResetMechanism",
	"fwResetStateMachineOnStart", "disableFirmwareStateMachine",
}

// Defaults are the settings that apply to a tenant's devices unless a device has its own value. They are never written
// into a device's settings, and a Defaults is immutable.
type Defaults struct {
	values   platform.Fragments
	settings Settings
	on       map[string]bool // the Boolean settings, parsed in advance because notifications need them
}

// NewDefaults parses values in the same way as the fragments of a managed object.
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

// settingsFor returns the settings that determine the named element of Defaultable: those of the device, of its
// gateway, or of its tenant.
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

// flag returns the value of one of the Boolean settings in mappingFragments. The value is false unless the device or
// its tenant sets it.
func (e *Endpoint) flag(name string) bool {
	if own := e.shard.flags.read(&e.common().Settings, name); own.given {
		return own.on
	}
	d := e.defaults()
	return d != nil && d.on[name]
}

// flagCache caches the Boolean settings of the fragments that a shard parsed last. Handling one message needs them
// several times, and devices with the same template have the same fragments.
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

// preferredFormat returns the device's own content format, which the command `serialization` also sets, or otherwise
// the default format.
func (e *Endpoint) preferredFormat() lwm2m.Format {
	if own := e.reg().Settings.Format; own != lwm2m.FormatNone {
		return own
	}
	return e.settingsFor("serializationFormat").Format
}

// fill returns a device's fragments, with defaults added for the settings that the device lacks. d may be nil.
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
