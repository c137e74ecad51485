package firmware

import "slices"

// One file may hold the images of several components. A device that downloads such a file for one
// component puts all of them into state 2, and reports result 12 if one of the others already holds an
// image.

// adoptSharedFile skips the download of a firmware component whose image has already reached the device in another
// component's file. It reports whether it skipped the download.
func (m machine) adoptSharedFile(r reading) bool {
	sharesFile := func(i item) bool { return i.progress == held && i.instance != m.instance && m.hasSameFile(i) }
	if m.attempts > 0 || m.resets > 0 || slices.Contains(m.list.strangers, r.instance) || !slices.ContainsFunc(m.list.items, sharesFile) {
		return false
	}
	switch {
	case r.state == stateDownloading && m.idle < resultPatience: // the device is still unpacking
		m.poll()
	case r.state == stateDownloaded:
		m.Stage = Ready
		m.touched = true
		m.attempts = 1
		m.bytes = m.Image.Size
		m.uri = r.uri // mayHoldPackage compares it
		m.enter(downloadPhase)
		m.enter(checkPhase)
		m.execute(r)
	default:
		return false
	}
	return true
}

// findObstacle returns another firmware component whose leftover image may block the current download. It returns false
// if there is none that the job may clear.
func (m machine) findObstacle(r reading) (reading, bool) {
	if m.device.keepOlder {
		return reading{}, false
	}
	// Consider only components that this job will replace anyway, and those that the device names as the cause of
	// result 12 (conflict).
	return r.all.find(func(other reading) bool {
		isListed := func(i item) bool {
			return i.kind == componentKind && i.progress == open && i.instance == other.instance
		}
		isBlamed := r.result == resultConflict && (len(r.conflicts) == 0 || slices.Contains(r.conflicts, other.instance))
		return other.instance != r.instance && slices.Contains(m.list.strangers, other.instance) &&
			(isBlamed || slices.ContainsFunc(m.list.items, isListed))
	})
}

// clearObstacle asks the device to discard another firmware component's old image that blocks the current download. It
// reports whether there was such an image.
func (m machine) clearObstacle(r reading) bool {
	l := m.list
	l.strangers = slices.DeleteFunc(l.strangers, func(instance uint16) bool {
		other, _ := r.all.of(instance)
		return other.state != stateDownloading && other.state != stateDownloaded
	})
	other, found := m.findObstacle(r)
	if found != l.clearsOther || found && l.free != other.instance {
		m.resets = 0
	}
	l.clearsOther = found
	if found {
		m.Stage = Reset
		l.free = other.instance
		m.reset(other)
	}
	return found
}

// canClearConflict reports whether a conflict between firmware components may be resolved by clearing old images from
// the device. It marks the conflicting images for clearing, except those that this job downloaded.
func (m machine) canClearConflict(r reading) bool {
	l := m.list
	for _, instance := range r.conflicts {
		isOurs := func(i item) bool { return i.progress == held && i.instance == instance }
		other, _ := r.all.of(instance)
		if other.state == stateDownloaded && len(l.strangers) < maxLinks && !slices.Contains(l.strangers, instance) && !slices.ContainsFunc(l.items, isOurs) {
			l.strangers = append(l.strangers, instance)
		}
	}
	_, found := m.findObstacle(r)
	return found
}

// resetTarget returns the object instance to which the job sends reset requests. This is the instance being updated,
// unless the job is clearing an old image from another firmware component.
func (j *Job) resetTarget() target {
	if j.list != nil && j.list.clearsOther {
		return target{j.kind, j.list.free}
	}
	return j.target
}
