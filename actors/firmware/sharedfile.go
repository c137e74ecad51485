package firmware

import "slices"

// One file may hold the images of several components. A device that downloads such a file for one
// component puts all of them into state 2, and reports result 12 if one of the others already holds an
// image.

// adoptSharedFile supports files that contain the images of several firmware components. It reports whether
// the current component's image has already reached the device in the file of an earlier component. If so, it
// continues the update without downloading that file again.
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

// findObstacle looks for another firmware component whose leftover image from an older update may prevent the
// device from accepting the current file. It considers only components that this job will replace anyway, and
// components that the device names as the cause of result 12 (conflict). It returns false if there is no such
// component.
func (m machine) findObstacle(r reading) (reading, bool) {
	if !m.device.AtFifthLevel || m.device.keepOlder {
		return reading{}, false
	}
	return r.all.find(func(other reading) bool {
		isListed := func(i item) bool {
			return i.kind == componentKind && i.progress == open && i.instance == other.instance
		}
		isBlamed := r.result == resultConflict && (len(r.conflicts) == 0 || slices.Contains(r.conflicts, other.instance))
		return other.instance != r.instance && slices.Contains(m.list.strangers, other.instance) &&
			(isBlamed || slices.ContainsFunc(m.list.items, isListed))
	})
}

// clearObstacle resets the next firmware component whose leftover image blocks the current download (see
// findObstacle), and reports whether there was such a component.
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

// canClearConflict handles a device that reports result 12 (conflict with other firmware components) after a
// download, and reports whether a retry may succeed. It assumes that the conflicting components hold leftover
// images, which can be cleared, unless this job itself downloaded those images.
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

// resetTarget returns the object instance to which the job sends reset requests. This is normally the
// instance being updated. While the job clears another component's leftover image (see clearObstacle), it is
// that component's instance.
func (j *Job) resetTarget() target {
	if j.list != nil && j.list.clearsOther {
		return target{j.kind, j.list.free}
	}
	return j.target
}
