package historymodel

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/readingfile"
	"dormouse/node/service/recovery"
)

// ownerOf returns the tenant that has a device, or "".
func (w *world) ownerOf(name string) string {
	tenant, exists, err := w.node.Fleet.TenantOf(w.node.id(name).Endpoint())
	w.check(err)
	if !exists {
		return ""
	}
	return access.Named(tenant)
}

func (w *world) cutoffOf(c claim) int64 {
	state, err := w.node.eraserOf(c.tenant).Erasure(w.node.id(c.name))
	w.check(err)
	return max(0, state.Until.UnixMilli())
}

// checkRead accepts that a tenant does not find a device that it does not have.
func (w *world) checkRead(c claim, err error) {
	w.t.Helper()
	if w.ownerOf(c.name) == c.tenant || !errors.Is(err, api.ErrNotFound) {
		w.check(err)
	}
}

// export returns what a tenant's export has for a device. It selects the device itself, or filters all readings.
func (w *world) export(c claim) map[cell][]int64 {
	id := w.node.id(c.name)
	var filter api.MeasurementFilter
	if w.oneIn(2) {
		filter = api.MeasurementFilter{Source: id, HasSource: true}
	}
	cells := map[cell][]int64{}
	w.checkRead(c, w.node.dataOf(c.tenant).EachMeasurement(w.node.ctx, filter, func(m *api.StoredMeasurement) error {
		for i, s := range m.Shape.Series {
			at := cell{s.Fragment + "." + s.Name, m.Key.Time}
			if m.Key.Device == id {
				cells[at] = append(cells[at], int64(m.Row.Values[i].Float64()))
			}
		}
		return nil
	}))
	return cells
}

// compare checks what each tenant sees of each device, once the background work has finished.
func (w *world) compare() {
	w.t.Helper()
	settle()
	for _, name := range names {
		got, want := w.ownerOf(name), w.model.devices[name].tenant
		if got != want {
			w.failf("%s belongs to %q, not to %q", name, got, want)
		}
		for _, tenant := range tenants {
			w.compareClaim(claim{tenant, name})
		}
	}
}

func (w *world) compareClaim(c claim) {
	w.t.Helper()
	cutoff := w.cutoffOf(c)
	if cutoff != w.model.cutoffs[c] {
		w.failf("the cut-off of %s is %s, not %s", c, show(cutoff), show(w.model.cutoffs[c]))
	}
	got := w.export(c)
	w.compareEnds(c, got)
	if w.model.owns(c) {
		cells := w.model.devices[c.name].cells
		for at, want := range w.model.visible(c.name) {
			switch {
			case want.mayBeGone && got[at] == nil:
				delete(cells, at)
			case slices.Equal(got[at], want.values):
				cells[at] = content{values: want.values}
			default:
				w.failf("%s has %v at %s, not %v", c, got[at], at, want.values)
			}
			delete(got, at)
		}
	}
	if len(got) > 0 {
		w.failf("%s should not have %.600s", c, fmt.Sprint(got))
	}
}

// compareEnds checks the lists of the oldest and the newest measurement, which come from an index.
func (w *world) compareEnds(c claim, exported map[cell][]int64) {
	var times []int64
	for at := range exported {
		times = append(times, at.time)
	}
	slices.Sort(times)
	for _, isReversed := range []bool{false, true} {
		filter := api.MeasurementFilter{Source: w.node.id(c.name), HasSource: true, Revert: isReversed}
		list, err := w.node.dataOf(c.tenant).Measurements(w.node.ctx, filter, api.Page{Size: 1})
		w.checkRead(c, err)
		if len(list.Items) != min(1, len(times)) || len(times) > 0 && list.Items[0].Time.UnixMilli() != times[0] {
			w.failf("the list of %s (reversed: %t) begins with %v, unlike its export", c, isReversed, list.Items)
		}
		slices.Reverse(times)
	}
}

// hasTakenEffect reports whether an interrupted request that is atomic has changed the owners and the cut-offs.
func (w *world) hasTakenEffect(after *model) bool {
	for _, name := range names {
		for _, tenant := range tenants {
			c := claim{tenant, name}
			if w.ownerOf(name) != after.devices[name].tenant || w.cutoffOf(c) != after.cutoffs[c] {
				return false
			}
		}
	}
	return true
}

// adoptPieces gives the model those changes of an interrupted request that the node has stored. The next comparison
// fails if a cell is neither as it was before nor as the whole request would leave it.
func (w *world) adoptPieces(after *model) {
	settle()
	for name, complete := range after.devices {
		c := claim{complete.tenant, name}
		if w.ownerOf(name) != c.tenant {
			continue
		}
		isNew := !w.model.owns(c)
		if isNew {
			w.model.create(c)
			w.model.cutoffs[c] = after.cutoffs[c]
		}
		d := w.model.devices[name]
		if (isNew || d.isRecovering) && !complete.isRecovering {
			d.isRecovering = must(w.node.Recovery.In(access.Stored(c.tenant)).RecoveryStatus(w.node.id(name))) == recovery.Unfinished
			if !d.isRecovering { // no repetition would complete it
				d.cells = complete.cells
			}
			w.model.devices[name] = d
		}
		changed := map[cell]bool{}
		for at, got := range w.export(c) {
			if slices.Equal(got, complete.cells[at].values) {
				changed[at] = true
				d.cells[at] = complete.cells[at]
			}
		}
		isChanged := func(row archived) bool { return row.name == name && changed[row.cell] }
		isUnchanged := func(row archived) bool { return !isChanged(row) }
		w.model.archive = append(slices.DeleteFunc(w.model.archive, isChanged), slices.DeleteFunc(slices.Clone(after.archive), isUnchanged)...)
	}
}

// placed is a row that was found in the archive.
type placed struct {
	reading   reading
	partition string
}

func (p placed) String() string { return p.partition + "/" + p.reading.String() }

// readArchive counts the rows in the archive's files.
func (w *world) readArchive() map[placed]int {
	rows := map[placed]int{}
	for _, path := range must(filepath.Glob(filepath.Join(w.archive, "tenant=*", "day=*", "*.parquet"))) {
		partition := strings.TrimPrefix(filepath.Base(filepath.Dir(filepath.Dir(path))), "tenant=")
		content := must(os.ReadFile(path))
		file, err := readingfile.NewReader(bytes.NewReader(content), int64(len(content)))
		for err == nil {
			var row readingfile.Row
			err = file.Read(&row)
			if err == nil {
				rows[placed{reading{row.Endpoint, cell{row.Series, row.Time}, int64(row.Value.Float64())}, partition}]++
			}
		}
		if !errors.Is(err, io.EOF) {
			w.failf("%s: %v", path, err)
		}
	}
	return rows
}

func (w *world) compareArchive() {
	w.t.Helper()
	got := w.readArchive()
	var kept []archived
	for _, row := range w.model.archive {
		key := placed{row.reading, row.partition}
		if got[key] == 0 && row.mayBeGone {
			continue
		}
		if got[key] == 0 {
			w.failf("the archive lacks %v", key)
		}
		got[key]--
		row.mayBeGone = false
		kept = append(kept, row)
	}
	w.model.archive = kept
	maps.DeleteFunc(got, func(_ placed, count int) bool { return count == 0 })
	if len(got) > 0 {
		w.failf("the archive should not have %v", slices.Collect(maps.Keys(got))[:min(len(got), 10)])
	}
}
