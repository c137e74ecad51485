package endpoint

import (
	"errors"
	"slices"
	"strings"

	"dormouse/actors/command"
	"dormouse/actors/operations"
	"dormouse/codec/platform"
)

// A device's operations outlast a move and a restore, so they show what earlier software updates may have
// left behind.

// recentOperations is how many of the device's operations are searched for earlier updates.
const recentOperations = 256

// eachRecentUpdate calls visit for the device's recent updates, newest first, until visit returns false. It
// passes the software that each update installs.
func (e firmwareWork) eachRecentUpdate(visit func(op *operations.Operation, installs []platform.SoftwareItem) bool) error {
	all, err := e.allOperations()
	if err != nil {
		return err
	}
	for _, id := range slices.Backward(all[max(len(all)-recentOperations, 0):]) {
		switch op, err := e.stored(id); {
		case errors.Is(err, ErrNotFound):
		case err != nil:
			return err
		case command.UpdatesFirmware(op.Text) && !visit(op, softwareInstalledBy(op)):
			return nil
		}
	}
	return nil
}

func softwareInstalledBy(op *operations.Operation) (items []platform.SoftwareItem) {
	lines, _ := command.ParseBlanked(op.Text) // an error gives no lines
	for _, l := range lines {
		if l.Software != nil {
			items = append(items, l.Software.Items...)
		}
	}
	return slices.DeleteFunc(items, func(i platform.SoftwareItem) bool { return i.Deletes() })
}

// wasInterrupted is firmware.Device.WasInterrupted. If the operations cannot be read it returns true, which
// costs no more than an Activate.
func (e firmwareWork) wasInterrupted(name, version string) (failed bool) {
	isWanted := func(i platform.SoftwareItem) bool {
		return i.Name == name && platform.PlainVersion(i.Version) == version
	}
	err := e.eachRecentUpdate(func(op *operations.Operation, installs []platform.SoftwareItem) bool {
		if !op.Status.Ended() || !slices.ContainsFunc(installs, isWanted) {
			return true
		}
		failed = op.Status == operations.Failed
		return false
	})
	return failed || err != nil
}

// wasUpdateEndedByRestore reports whether a restore has ended an update of the named package, and the device has
// had no other update since.
func (e firmwareWork) wasUpdateEndedByRestore(name string, fx *Effects) (ended bool) {
	fx.fail(e.eachRecentUpdate(func(op *operations.Operation, installs []platform.SoftwareItem) bool {
		if !strings.HasPrefix(op.Failure, operations.FailedByRestore) {
			return false
		}
		ended = slices.ContainsFunc(installs, func(i platform.SoftwareItem) bool { return i.Name == name })
		return !ended
	}))
	return ended
}
