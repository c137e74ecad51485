package devicechange

import (
	"slices"
	"sync"

	"dormouse/node/api/access"
)

// Requested is the activity of the audit entries that name the devices which a request is about to change.
const Requested = "devices.changeRequested"

// maxListBytes limits the list of devices in one such entry. A full disk accepts only small commits.
const maxListBytes = 4 << 10

// requestEntry is the content of an audit entry with the activity Requested.
type requestEntry struct {
	Change    string        `json:"change"`
	Arguments Arguments     `json:"arguments,omitempty"`
	Devices   []namedDevice `json:"devices"`
}

type namedDevice struct {
	ID       string `json:"id"`
	Endpoint string `json:"endpoint,omitempty"` // empty for an end device, which follows its gateway
}

// requestRecorders returns a function for each part of the targets. Its first call commits the entries that name the part's
// devices, and further calls wait for that result.
func (j *Job) requestRecorders() (recorders []func() error) {
	for part := range slices.Chunk(j.targets, partSize) {
		recorders = append(recorders, sync.OnceValue(func() error { return j.request.RecordFirst(j.requestRecords(part)) }))
	}
	return recorders
}

func (j *Job) requestRecords(part []target) (records []access.Record) {
	var entry *requestEntry
	room := 0
	add := func(d namedDevice) {
		size := len(access.Shown(d)) + len(",")
		if size > room {
			entry = &requestEntry{Change: j.change.Name, Arguments: j.request.Arguments}
			records = append(records, access.Record{Activity: Requested, What: j.change.Path(), After: entry})
			room = maxListBytes
		}
		entry.Devices = append(entry.Devices, d)
		room -= size
	}
	for _, t := range part {
		add(namedDevice{t.id.String(), t.endpoint})
		for _, id := range j.along[t.id] {
			add(namedDevice{ID: id.String()})
		}
	}
	return records
}
