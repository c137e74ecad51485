package campaignwork

import (
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
)

// jobOf returns the firmware job of a part as long as that job may still send requests, and otherwise nil.
func (w Work) jobOf(p *Part) *firmware.Job {
	if p.Terms.Kind != campaign.Firmware {
		return nil
	}
	if j := w.host.Firmware().Job(); j != nil && j.Operation == p.Progress.Operation && !j.Dormant() {
		return j
	}
	return nil
}

// awaitsOverdueJob reports whether a new job for p would replace a job whose outcome depends on the device's return.
func (w Work) awaitsOverdueJob(p *Part) bool {
	if p.Terms.Kind != campaign.Firmware {
		return false
	}
	j := w.host.Firmware().Job()
	return j != nil && j.Summary().Installing
}

// JobYieldsTo reports whether the update of an operation may replace the firmware job. That requires a job that has not
// begun and that its campaign holds back, and one of the two updates must concern components or packages. Without this
// rule, a paused campaign for one component would stop the updates of all other components.
func (w Work) JobYieldsTo(op *operations.Operation) bool {
	j := w.host.Firmware().Job()
	if j == nil || j.Ended() || j.Stage != firmware.Planned {
		return false
	}
	p := w.partOf(j.Operation)
	return p != nil && p.Why != "" && (p.Subjects != nil || subjectsOf(op.Text) != nil)
}

// JobChanged tells the parts about a change of the firmware job, whose previous stage was before. The job's installation
// ends the monitoring by all other campaigns, except those for other components and packages.
func (w Work) JobChanged(now time.Time, j *firmware.Job, before firmware.Stage) {
	installs := before < firmware.Install && j.Stage >= firmware.Install && j.Stage <= firmware.Done
	for _, p := range w.Parts() {
		if p.Progress.Operation == j.Operation {
			s := j.Summary()
			path := j.WatchedPath()
			if firmware.IsSoftware(path) && p.Subjects != nil {
				path = w.firstSoftwareObject(p)
				s.NewVersion = w.softwareVersions(p, path)
			}
			p.FollowJob(now, &s, path)
		} else if installs && !w.isIndependent(p, j) {
			p.EndWatch()
		}
	}
}

// isIndependent reports whether a part and a job change different components or packages, and neither of them changes
// the firmware.
func (w Work) isIndependent(p *Part, j *firmware.Job) bool {
	if p.Subjects == nil || !w.host.Operations().Load() {
		return false
	}
	op := w.host.Operations().Find(j.Operation)
	if op == nil {
		return false
	}
	other := subjectsOf(op.Text)
	return !p.Subjects.HasFirmware() && !other.HasFirmware() && !p.Subjects.Overlap(other)
}
