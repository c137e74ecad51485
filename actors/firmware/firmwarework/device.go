package firmwarework

import (
	"errors"
	"slices"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/link"
	"dormouse/codec/platform"
)

// device returns what the job must know about the device. The job must be in memory. The settings are parsed again only
// if they may have changed.
func (w Work) device() *firmware.Device {
	run, facts := w.state.run, w.host.Facts()
	d := &run.device
	if d.URL == nil || run.settings != facts.Settings {
		run.settings = facts.Settings
		*d = firmware.Device{
			Settings: w.host.Settings(), URL: w.host.DownloadURL, NewToken: w.newDownloadToken,
			Runs: w.host.Installed().Runs, WasInterrupted: w.wasInterrupted,
		}
	}
	d.HasObject, _ = findObject(facts.Objects.Objects, firmware.FirmwareObject)
	d.Probation = facts.Probation
	d.IsEncrypted = facts.IsEncrypted
	d.HasDownloadCertificate = facts.HasDownloadCertificate
	d.HasComponents, d.ListedComponents = findObject(facts.Objects.Objects, firmware.ComponentObject)
	d.HasPackages, d.ListedPackages = findObject(facts.Objects.Objects, firmware.PackageObject)
	d.UsualGap = facts.UsualGap
	d.InstallWithin = 0
	if terms := w.host.Campaigns().Terms(run.job.Operation); terms != nil {
		d.InstallWithin = terms.FailAfter
	}
	return d
}

// findObject reports whether an object list has an object, and counts the object's instances.
func findObject(list []link.Object, object uint16) (isListed bool, instances int) {
	for _, o := range list {
		if o.Path.Object() != object {
			continue
		}
		isListed = true
		if o.Path.IsInstance() {
			instances++
		}
	}
	return isListed, instances
}

func (w Work) newDownloadToken() firmware.Token {
	return firmware.NewToken(w.host.ID(), w.host.Facts().Random)
}

// recentOperations is how many of the device's operations wasInterrupted examines.
const recentOperations = 256

// wasInterrupted is firmware.Device.WasInterrupted. It examines the device's operations, because these outlast a move
// and a restore. If they cannot be read it returns true, which costs no more than an Activate.
func (w Work) wasInterrupted(name, version string) bool {
	queue := w.host.Operations()
	all, err := queue.History()
	if err != nil {
		return true
	}
	installs := func(l command.Line) bool {
		return l.Software != nil && slices.ContainsFunc(l.Software.Items, func(i platform.SoftwareItem) bool {
			return !i.Deletes() && i.Name == name && platform.PlainVersion(i.Version) == version
		})
	}
	for _, id := range slices.Backward(all[max(len(all)-recentOperations, 0):]) {
		op, err := queue.Stored(id)
		switch {
		case errors.Is(err, agenda.ErrNotFound):
		case err != nil:
			return true
		case op.Status.Ended() && command.UpdatesFirmware(op.Text):
			lines, _ := command.ParseBlanked(op.Text) // an error gives no lines
			if slices.ContainsFunc(lines, installs) {
				return op.Status == operations.Failed
			}
		}
	}
	return false
}
