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
	"fwUpdateDeliveryMethod", "fwUpdateSupportedDeviceProtocol", "fwUpdateResetMechanism", "fwResetStateMachineOnStart", "disableFirmwareStateMachine",
}

// Defaults are the settings that the devices of a tenant take where they have none of their
// own. They are never written into a device's settings, and do not change once they are made.
type Defaults struct {
	values   platform.Fragments
	settings Settings
	on       map[string]bool // flags that are true: notifications ask for them
}

// NewDefaults reads values as those of a managed object.
func NewDefaults(values platform.Fragments) (d *Defaults, err error) {
	d = &Defaults{values: values, on: map[string]bool{}}
	d.settings, err = Settings{Format: lwm2m.FormatNone}.With(values)
	for _, v := range values {
		d.on[v.Name] = d.settings.flag(v.Name)
	}
	return d, err
}

// defaults are those of the device's tenant, nil for none.
func (e *Endpoint) defaults() *Defaults {
	if e.shard.Env.Defaults == nil {
		return nil
	}
	return e.shard.Env.Defaults(e.common().Tenant)
}

// has reports that a setting is given. An empty text gives none.
func (s *Settings) has(name string) bool {
	if !strings.Contains(s.Fragments, name) {
		return false
	}
	raw := storedFragments(s.Fragments).Get(name)
	return raw != nil && string(raw) != `""`
}

// settingsFor are the settings that decide one of Defaultable: the device's, its gateway's, or its tenant's.
func (e *Endpoint) settingsFor(name string) *Settings {
	own := &e.reg().Settings
	if e.at.Gateway != 0 && !own.has(name) {
		return e.carrier().settingsFor(name)
	}
	if d := e.defaults(); d != nil && d.values.Get(name) != nil && !own.has(name) {
		return &d.settings
	}
	return own
}

// flag is one of the settings in mappingFragments. It is off unless the device or its tenant says otherwise.
func (e *Endpoint) flag(name string) bool {
	if own := e.shard.flags.read(&e.common().Settings, name); own.given {
		return own.on
	}
	d := e.defaults()
	return d != nil && d.on[name]
}

// flagCache has the flags of the fragments that a shard looked at last. A message asks for them several
// times, and the devices of a template have the same ones.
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

// preferredFormat is the device's, which the command `serialization` sets too, or its tenant's.
func (e *Endpoint) preferredFormat() lwm2m.Format {
	if own := e.reg().Settings.Format; own != lwm2m.FormatNone {
		return own
	}
	return e.settingsFor("serializationFormat").Format
}

// fill returns the fragments of a device with the defaults that it takes. d may be nil.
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
