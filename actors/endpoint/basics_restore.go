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

// RestoreVersions schedules a new read of a device's firmware and software versions after a restore from a backup. The
// device may have been updated since the backup was made. The changed registration is added to b, and the caller must
// store c.
//
// `level` is the format level of the restored data, and `now` is the time of the restore. endedUpdates lists the update
// commands that the restore has marked as failed.
func RestoreVersions(s wire.Reader, shard ids.Shard, id ids.Endpoint, c *Contact, endedUpdates []string,
	level format.Level, now time.Time, b *wire.Batch,
) error {
	if c.Gateway != 0 {
		return nil
	}
	raw, found, err := s.Get(shard, wire.ClassRegistration, wire.EndpointKey(id), nil)
	if err != nil || !found {
		return err
	}
	// There is nothing to refresh if the server has never read the device's basic information.
	r, err := ParseRegistration(raw)
	if err != nil || r.Looked.IsZero() {
		return nil // a damaged registration is reported when the device is used, and must not stop the restore
	}
	hasSoftware := slices.ContainsFunc(r.Objects.Objects, func(o link.Object) bool { return firmware.IsSoftware(o.Path) })
	hasFirmware := slices.ContainsFunc(r.Objects.Objects, func(o link.Object) bool {
		return o.Path.Object() == firmwareObject
	})
	switch {
	case hasSoftware:
		r.Looked = now
		// A device with software packages or components is read at its next contact.
		c.Unread = true
		// An alarm is raised if the Reads show that a package of one of these updates is missing.
		r.doubtPackages(endedUpdates)
	case hasFirmware && now.Sub(r.Looked) < basicsFor:
		// A device with only firmware updates costs no request until it registers, as it does after each installation.
		r.Looked = now.Add(-basicsFor) // so that the next Register triggers the Reads
	default:
		return nil
	}
	b.Put(wire.ClassRegistration, wire.EndpointKey(id), r.AppendAt(level, nil))
	return nil
}

// isPlannedByRestore reports whether the automatic Reads of device information were scheduled by a restore from a
// backup, rather than by the device's registration.
func (e basicsWork) isPlannedByRestore() bool { return e.reg().Looked.After(e.reg().Since) }
