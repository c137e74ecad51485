package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/firmware"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/wire"
)

// A device may have been updated after a backup was made, so a restore cannot trust the software list and
// the firmware version in the backup.

// RestoreVersions makes the server read the versions of a restored device again. It adds the changed
// registration to b, and the caller writes the contact c. The argument level is the backup's format level,
// and now is the time of the restore.
//
// A device that supports software packages or components is read at its next contact. A device that supports
// only firmware updates costs no request until it registers, which it does after each installation. The
// function does nothing for other devices, or if the server has never read the device's basic information.
//
// The argument endedUpdates holds the commands of the device's updates that the restore has marked as failed. From
// format level 5 on, an alarm is raised if the Reads show that a package of such an update is missing.
func RestoreVersions(s State, shard ids.Shard, id ids.Endpoint, c *Contact, endedUpdates []string,
	level format.Level, now time.Time, b *wire.Batch,
) error {
	if c.Gateway != 0 {
		return nil
	}
	raw, found, err := s.Get(shard, wire.ClassRegistration, wire.EndpointKey(id), nil)
	if err != nil || !found {
		return err
	}
	r, err := ParseRegistration(raw)
	if err != nil || r.Looked.IsZero() {
		return nil // a damaged registration is reported when the device is used, and must not stop the restore
	}
	hasSoftware := slices.ContainsFunc(r.Objects.Objects, func(o link.Object) bool { return firmware.IsSoftware(o.Path) })
	hasFirmware := slices.ContainsFunc(r.Objects.Objects, func(o link.Object) bool {
		return o.Path.Object() == firmwareObject
	})
	switch {
	case hasSoftware && level >= format.Fourth:
		r.Looked = now
		c.Unread = true
		if level >= format.Fifth {
			r.doubtPackages(endedUpdates)
		}
	case hasFirmware && now.Sub(r.Looked) < basicsFor:
		r.Looked = now.Add(-basicsFor) // so that the next Register triggers the Reads
	default:
		return nil
	}
	b.Put(wire.ClassRegistration, wire.EndpointKey(id), r.AppendAt(level, nil))
	return nil
}

// isPlannedByRestore reports whether the pending Reads of basic information were planned by RestoreVersions
// rather than by a Register.
func (e basicsWork) isPlannedByRestore() bool { return e.reg().Looked.After(e.reg().Since) }
