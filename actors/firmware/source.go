package firmware

import (
	"bytes"
	"slices"

	"dormouse/codec/platform"
)

// A job with several items checks that their files are available before it changes the device.
// Each check is an ImageRequest for an item's URL, which the node handles outside the shard's loop. Meanwhile the job
// has a Read of the device's packages scheduled, which it does not send until the image is resolved.

// checksSource reports whether the job is waiting for the node to check that an item's file is
// available. Job.Package is then the item being checked.
func (j *Job) checksSource() bool { return j.surveys() && !j.resolved }

// planChecks marks the packages whose files must be checked for availability before the device is changed. It considers
// the unchecked packages for which needsFile returns true, and reports whether it marked any.
func (m machine) planChecks(needsFile func(*item) bool) (planned bool) {
	for n := range m.list.items {
		i := &m.list.items[n]
		_, isUploaded := platform.BinaryOfURL(i.URL)
		switch {
		case i.progress != open || i.remove || i.checked || i.URL == "":
		case i.Package == m.Package && !m.Image.IsZero(): // the node has its bytes already
			m.noteChecked(i)
		case needsFile(i) && (isUploaded || !m.device.skipSourceCheck):
			i.toCheck = true
			planned = true
		}
	}
	return planned
}

// planFirstChecks selects the files to check for availability at the start of a multi-package update. A missing file
// then fails the update before anything has changed on the device.
func (m machine) planFirstChecks() {
	if len(m.list.items) > 1 {
		m.planChecks(func(i *item) bool {
			// The firmware's own file needs no advance check, because it is used first. The job reads the installed
			// packages only after it has replaced the firmware and components, so the device's last reported software
			// decides which other files are needed.
			return i.kind != firmwareKind && (i.force || m.device.Runs == nil || !m.device.Runs(i.Name, i.Version))
		})
	}
}

// checkNextSource starts checking that the next package's file is available. It returns false if no file is left to
// check.
func (m machine) checkNextSource() bool {
	n := slices.IndexFunc(m.list.items, func(i item) bool { return i.toCheck })
	if n < 0 {
		return false
	}
	m.beginSurvey(packageKind)
	m.Package = m.list.items[n].Package
	m.Image = Image{}
	m.resolved = false
	m.fetch = m.device.method == "PUSH" || len(m.Package.URL) > maxURI // the device cannot download an external file itself
	return true
}

// sourceChecked records that the file of Job.Package is available, and continues with the list.
func (m machine) sourceChecked() {
	checked := m.Package
	for n := range m.list.items {
		if i := &m.list.items[n]; i.toCheck && i.Package == checked {
			m.noteChecked(i)
		}
	}
	m.proceed()
}

func (m machine) noteChecked(i *item) {
	i.toCheck = false
	i.checked = true
	m.pinFile(i)
}

// pinFile ties item i to the current content of its uploaded file, by adding the digest of Job.Image to the
// item's URL. The node then keeps this content for the job, even if the file is replaced or deleted.
func (m machine) pinFile(i *item) {
	_, isUploaded := platform.BinaryOfURL(i.URL)
	if _, _, pinned := platform.CutPin(i.URL); isUploaded && !pinned && !m.Image.IsZero() {
		i.URL = platform.PinURL(i.URL, platform.Pin{SHA256: m.Image.SHA256[:]})
		m.Package.URL = i.URL
	}
}

// hasSameFile reports whether item i has the same URL or the same file content as the current item.
func (j *Job) hasSameFile(i item) bool {
	_, pin, _ := platform.CutPin(i.URL)
	return i.URL == j.Package.URL || bytes.Equal(pin.SHA256, j.Image.SHA256[:])
}
