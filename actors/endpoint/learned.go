package endpoint

import (
	"cmp"

	"dormouse/actors/agenda"
	"dormouse/actors/decoding"
	"dormouse/actors/firmware/installed"
	"dormouse/actors/observe"
	"dormouse/actors/observe/observework"
	"dormouse/actors/replacement"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
)

// learned holds the optional fields of a Registration, such as counts of rejected requests. Most devices need none of
// them, so they are allocated separately to save memory.
type learned struct {
	owners   *devicetype.Owners // which instances keep the plain series names; may be nil
	refusals agenda.BackoffCounts
	observe  observework.AutoHistory // the observations and attributes that the device has rejected

	endDevice      EndDevice
	heldAlarms     devicetype.Held
	defaultPeriods observe.RenewalDefaults
	attempts       basicAttempts
	skips          decoding.Skips
	doubted        installed.Doubts

	replacement *replacement.Record // may be nil
	units       devicetype.Units    // from format level 8 on
	sealedURL   string              // see Env.OpenSettings

	isRecovering bool // see Registration.IsRecovering
}

// learn returns the registration's optional fields for modification. It allocates them on first use.
func (r *Registration) learn() *learned {
	if r.learned == nil {
		r.learned = new(learned)
	}
	return r.learned
}

// IsFirstInstance reports whether the measurements from path p are stored under a series name without an instance
// suffix. The suffix tells apart several instances of an object, such as two temperature sensors.
func (r *Registration) IsFirstInstance(p lwm2m.Path) bool {
	return cmp.Or(r.owners(), new(devicetype.Owners)).IsFirst(p)
}

// owners returns the record of which object instances use series names without an instance suffix, or nil if there is
// no such record.
func (r *Registration) owners() *devicetype.Owners {
	if r.learned == nil {
		return nil
	}
	return r.learned.owners
}

// StatedUnits returns the units in which the device has stated its last known values.
func (r *Registration) StatedUnits() devicetype.Units {
	if r.learned == nil {
		return nil
	}
	return r.learned.units
}

// appendSections encodes the fields of l as tagged sections of the registration record, and appends them to dst. It
// appends nothing if l is nil.
func (l *learned) appendSections(dst []byte) []byte {
	if l == nil {
		return dst
	}
	dst = section(dst, tagOwners, l.owners.Append)
	dst = section(dst, tagRefusals, l.refusals.Append)
	dst = section(dst, tagHistory, l.observe.Append)
	dst = section(dst, tagEndDevice, l.endDevice.append)
	dst = section(dst, tagHeldAlarms, l.heldAlarms.Append)
	dst = section(dst, tagDefaultPeriods, l.defaultPeriods.Append)
	dst = section(dst, tagBasicAttempts, l.attempts.append)
	dst = section(dst, tagSkips, l.skips.Append)
	dst = section(dst, tagDoubtedPackages, l.doubted.Append)
	dst = section(dst, tagReplacement, l.replacement.Append)
	dst = section(dst, tagUnits, l.units.Append)
	if l.isRecovering {
		dst = append(dst, tagRecovering, 1, 1)
	}
	return section(dst, tagSealedURL, func(b []byte) []byte { return append(b, l.sealedURL...) })
}

func (l *learned) parseSection(tag byte, f *wire.Fields) {
	switch tag {
	case tagOwners:
		var err error
		l.owners, err = devicetype.ParseOwners(f.Rest())
		if err != nil {
			f.Fail()
		}
	case tagRefusals:
		l.refusals = agenda.ParseBackoffCounts(f)
	case tagHistory:
		l.observe = observework.ParseAutoHistory(f)
	case tagEndDevice:
		l.endDevice = EndDevice{f.Text(), f.Text(), f.Uint16()}
	case tagHeldAlarms:
		l.heldAlarms = devicetype.ParseHeld(f)
	case tagDefaultPeriods:
		l.defaultPeriods = observe.ParseRenewalDefaults(f)
	case tagBasicAttempts:
		copy(l.attempts[:], f.Rest())
	case tagSkips:
		l.skips = decoding.ParseSkips(f)
	case tagDoubtedPackages:
		l.doubted = installed.ParseDoubts(f)
	case tagUnits:
		l.units = devicetype.ParseUnits(f)
	case tagRecovering:
		l.isRecovering = f.Byte() == 1
	case tagSealedURL:
		l.sealedURL = string(f.Rest())
	case tagReplacement:
		record, err := replacement.Parse(f.Rest())
		l.replacement = &record
		if err != nil {
			f.Fail()
		}
	}
}
