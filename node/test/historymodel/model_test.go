package historymodel

import (
	"maps"
	"slices"
)

// This file has the model. It follows docs/history.md, docs/archive.md, docs/erasure.md, docs/backup.md and
// docs/devices.md, and uses no code of the product.
// Times are Unix milliseconds.

// cell identifies the values that one series of a device has at one time.
type cell struct {
	series string
	time   int64
}

// content is what a cell holds. The slice is never changed.
type content struct {
	values []int64 // in the order in which they were stored
	// mayBeGone says that the values have expired at some time. If retention is extended, they return unless the server
	// has already deleted them.
	mayBeGone bool
}

type device struct {
	tenant       string // empty if the device does not exist
	cells        map[cell]content
	left         []string // the tenants out of which it has moved since it was created or recovered
	isRecovering bool     // a recovery has brought it back, and was killed before the history was complete
}

// claim is an endpoint name in a tenant.
type claim struct{ tenant, name string }

// reading is one value of a device.
type reading struct {
	name string
	cell
	value int64
}

// archived is a row of the archive.
type archived struct {
	reading
	partition string
	// holders are the tenants that have had the reading or, later, its device. Their erasures can remove the row.
	holders   []string
	mayBeGone bool // the manual allows both outcomes
	// correctors are the tenants whose imports have replaced the values of the row's cell since the last run.
	correctors []string
}

// move says when a device left a tenant, and what the receiving tenant has erased since. A recovery into the former
// tenant must not bring that data back.
type move struct {
	time, erased int64
	isUnclear    bool // an erasure may have concerned another life of the name
}

// other returns the same name in the other tenant.
func (c claim) other() claim { return claim{tenants[1-slices.Index(tenants, c.tenant)], c.name} }

type model struct {
	devices map[string]device
	cutoffs map[claim]int64
	moves   map[claim]move   // the last move out of a tenant, in any life of the name
	oldest  map[string]int64 // by tenant, the time before which readings have expired
	archive []archived       // as the next run will leave it, apart from the rows that this run adds
}

func (m *model) clone() *model {
	c := &model{maps.Clone(m.devices), maps.Clone(m.cutoffs), maps.Clone(m.moves), maps.Clone(m.oldest), slices.Clone(m.archive)}
	for name, d := range c.devices {
		d.cells = maps.Clone(d.cells)
		c.devices[name] = d
	}
	return c
}

// create begins another life of a name, to which the erasures of a device that has left the tenant do not apply.
func (m *model) create(c claim) {
	if earlier, hasLeft := m.moves[c]; hasLeft {
		earlier.isUnclear = true
		m.moves[c] = earlier
	}
	m.add(c)
}

func (m *model) add(c claim) {
	m.devices[c.name] = device{tenant: c.tenant, cells: map[cell]content{}}
}

func (m *model) owns(c claim) bool { return m.devices[c.name].tenant == c.tenant }

func (m *model) hasMoved(name string) bool {
	return slices.ContainsFunc(tenants, func(tenant string) bool { return m.moves[claim{tenant, name}].time != 0 })
}

// accepts reports whether a reading may be stored for a time.
func (m *model) accepts(c claim, time int64) bool {
	return m.owns(c) && time >= m.oldest[c.tenant] && time >= m.cutoffs[c]
}

// visible returns the cells of a device that retention does not hide.
func (m *model) visible(name string) map[cell]content {
	d := m.devices[name]
	cells := maps.Clone(d.cells)
	maps.DeleteFunc(cells, func(at cell, _ content) bool { return at.time < m.oldest[d.tenant] })
	return cells
}

// noteExpired marks the cells that the server may delete from now on.
func (m *model) noteExpired() {
	for _, d := range m.devices {
		for at, held := range d.cells {
			if at.time < m.oldest[d.tenant] {
				d.cells[at] = content{held.values, true}
			}
		}
	}
}

// upload stores a value that a device sends with its time.
func (m *model) upload(c claim, at cell, value int64) {
	cells := m.devices[c.name].cells
	if m.accepts(c, at.time) {
		cells[at] = content{values: append(slices.Clone(cells[at].values), value)}
	}
}

// totals are the counts that an import reports.
type totals struct{ added, present, replaced, problems int }

// importCell imports the values that a file has for one cell.
func (m *model) importCell(c claim, at cell, file []int64, replaces bool, t *totals) {
	cells := m.devices[c.name].cells
	stored := cells[at].values
	switch {
	case !m.accepts(c, at.time):
		t.problems += len(file)
		return
	case len(stored) <= len(file) && slices.Equal(stored, file[:len(stored)]):
		t.present += len(stored)
		t.added += len(file) - len(stored)
	case replaces:
		t.replaced += len(stored)
		t.added += len(file)
	default:
		t.problems += len(file)
		return
	}
	if replaces && !slices.Equal(stored, file) {
		m.correct(c, at)
	}
	cells[at] = content{values: file}
}

// erase applies to the tenant's own device, and to a name that it has no device for.
func (m *model) erase(c claim, until int64) {
	if until < m.cutoffs[c] {
		return
	}
	m.cutoffs[c] = until
	if m.owns(c) {
		maps.DeleteFunc(m.devices[c.name].cells, func(at cell, _ content) bool { return at.time < m.cutoffs[c] })
	}
	if arrival, found := m.moves[c.other()]; found {
		arrival.erased = max(arrival.erased, m.cutoffs[c])
		arrival.isUnclear = arrival.isUnclear || m.owns(c.other()) || m.cutoffs[c] > arrival.time
		m.moves[c.other()] = arrival
	}
	m.archive = slices.DeleteFunc(m.archive, func(row archived) bool { return m.erases(c, until, row) })
	for i, row := range m.archive { // the manual leaves open how far an erasure reaches into another life of the name
		if row.name == c.name && row.time < m.cutoffs[c] && !m.owns(c.other()) && m.hasMoved(c.name) {
			m.archive[i].mayBeGone = true
		}
	}
}

// erases reports whether an erasure must remove a row from the archive.
func (m *model) erases(c claim, until int64, row archived) bool {
	return row.isHeldBy(c) && row.time < until && (row.partition == c.tenant || m.owns(c) && m.devices[c.name].left != nil)
}

func (m *model) remove(c claim, fromArchive bool) {
	delete(m.devices, c.name)
	m.unarchive(c, func(reading) bool { return fromArchive })
}

// deleteRange deletes the measurements of a device from one time until before another.
func (m *model) deleteRange(c claim, from, to int64, fromArchive bool) {
	maps.DeleteFunc(m.devices[c.name].cells, func(at cell, _ content) bool { return from <= at.time && at.time < to })
	m.unarchive(c, func(r reading) bool { return fromArchive && from <= r.time && r.time < to })
}

func (m *model) move(from claim, tenant string, now int64) {
	d := m.devices[from.name]
	d.cells = m.visible(from.name)
	d.tenant = tenant
	d.isRecovering = false
	d.left = append(slices.Clone(d.left), from.tenant)
	m.moves[from] = move{now, m.moves[from].erased, m.moves[from].isUnclear}
	m.devices[from.name] = d
	for i, row := range m.archive {
		if row.isHeldBy(from) {
			m.archive[i].holders = append(slices.Clone(row.holders), tenant)
		}
	}
	m.cutoffs[claim{tenant, from.name}] = m.cutoffs[from]
	m.doubt(claim{tenant, from.name}, func(r reading) bool { return r.time < m.cutoffs[from] })
}

// recover brings back a device that the tenant had in a backup.
func (m *model) recover(c claim, backup *model, fillsExisting bool) {
	d, exists := m.devices[c.name]
	if !exists {
		m.add(c)
		m.cutoffs[c] = max(m.cutoffs[c], m.moves[c].erased)
	} else if !m.owns(c) || !d.isRecovering && !fillsExisting {
		return
	}
	d = m.devices[c.name]
	for at, saved := range backup.devices[c.name].cells {
		if m.accepts(c, at.time) && d.cells[at].values == nil {
			d.cells[at] = saved
		}
	}
	d.isRecovering = false
	m.devices[c.name] = d
}

func (row *archived) isHeldBy(c claim) bool {
	return row.name == c.name && slices.Contains(row.holders, c.tenant)
}

func (row *archived) isCorrected() bool { return row.correctors != nil }

func (row *archived) isIn(c claim) bool { return row.name == c.name && row.partition == c.tenant }

// unarchive removes rows from the tenant's own partition. Only an erasure reaches those of former tenants.
func (m *model) unarchive(c claim, which func(reading) bool) {
	m.archive = slices.DeleteFunc(m.archive, func(row archived) bool { return row.isIn(c) && which(row.reading) })
}

// doubt lets rows of the tenant's own partition stay or go.
func (m *model) doubt(c claim, which func(reading) bool) {
	for i, row := range m.archive {
		m.archive[i].mayBeGone = row.mayBeGone || row.isIn(c) && which(row.reading)
	}
}

// correct notes that a tenant has replaced the values of a cell, which it or the device's former tenant may have archived.
func (m *model) correct(c claim, at cell) {
	for i, row := range m.archive {
		isReached := row.isIn(c) || row.isIn(c.other()) && m.moves[c.other()].time != 0 && !row.mayBeGone
		if isReached && row.cell == at {
			m.archive[i].correctors = append(slices.Clone(row.correctors), c.tenant)
		}
	}
}

// applyCorrections exchanges the corrected rows of a cell for the device's values that no other row has. The former
// tenant's rows come first. Rows stay if the device has no value, or its tenant has neither made the correction nor
// received the name from the tenant that has.
func (m *model) applyCorrections() {
	for {
		i := slices.IndexFunc(m.archive, func(row archived) bool { return row.isCorrected() && row.partition != m.devices[row.name].tenant })
		if i < 0 {
			i = slices.IndexFunc(m.archive, func(row archived) bool { return row.isCorrected() })
		}
		if i < 0 {
			return
		}
		old := m.archive[i]
		isOld := func(row archived) bool {
			return row.isCorrected() && row.isIn(claim{old.partition, old.name}) && row.cell == old.cell
		}
		fresh := slices.Clone(m.visible(old.name)[old.cell].values)
		hasOrPassedOn := func(tenant string) bool {
			c := claim{tenant, old.name}
			return m.owns(c) || m.moves[c].time != 0
		}
		if !slices.ContainsFunc(old.correctors, hasOrPassedOn) {
			fresh = nil
		}
		if len(fresh) > 0 {
			m.archive = slices.DeleteFunc(m.archive, isOld)
		}
		for i, row := range m.archive {
			if isOld(row) {
				m.archive[i].correctors = nil
			}
			at := slices.Index(fresh, row.value)
			if at >= 0 && row.name == old.name && row.cell == old.cell && m.countsFor(row, old.partition) {
				fresh = slices.Delete(fresh, at, at+1)
			}
		}
		old.correctors = nil
		for _, value := range fresh {
			old.value = value
			old.mayBeGone = m.isErasedElsewhere(old.reading) && old.mayBeGone
			m.archive = append(m.archive, old)
		}
	}
}

// isErasedElsewhere reports whether a tenant to which the name once moved may keep a reading out of the archive.
func (m *model) isErasedElsewhere(r reading) bool {
	return m.hasMoved(r.name) && slices.ContainsFunc(tenants, func(tenant string) bool { return r.time < m.cutoffs[claim{tenant, r.name}] })
}

// countsFor reports whether a row stands for an equal reading of a tenant. Without a move, the same name in the other
// tenant is another device.
func (m *model) countsFor(row archived, tenant string) bool {
	return row.partition == tenant || m.hasMoved(row.name)
}

// runArchive applies the corrections, and adds the readings that no partition has yet.
func (m *model) runArchive() {
	m.applyCorrections()
	unmatched := map[reading][]int{}
	for i, row := range m.archive {
		if m.countsFor(row, m.devices[row.name].tenant) {
			unmatched[row.reading] = append(unmatched[row.reading], i)
		}
	}
	for name, d := range m.devices {
		for at, held := range m.visible(name) {
			for _, value := range held.values {
				r := reading{name, at, value}
				if len(unmatched[r]) == 0 {
					m.archive = append(m.archive, archived{reading: r, partition: d.tenant, holders: []string{d.tenant}, mayBeGone: m.isErasedElsewhere(r)})
					continue
				}
				row := &m.archive[unmatched[r][0]]
				unmatched[r] = unmatched[r][1:]
				if !slices.Contains(row.holders, d.tenant) {
					row.holders = append(slices.Clone(row.holders), d.tenant)
				}
			}
		}
	}
}
