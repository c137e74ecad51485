package historymodel

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ops/parquetarchive"
	"dormouse/node/service/historyimport"
	"dormouse/node/service/recovery"
	"dormouse/persistence/archive"
)

// step takes one random step. A step that is listed twice is twice as likely.
func (w *world) step() {
	pick(w,
		w.importFile, w.importFile, w.importFile, w.importFile, w.upload, w.upload, w.upload,
		w.erase, w.backUp, w.backUp, w.recover, w.recover, w.recover, w.remove, w.remove, w.move, w.move, w.replaceDevice,
		w.deleteRange, w.changeRetention, w.passDays, w.pack, w.runArchive, w.runArchive, w.repeat, w.repeat,
	)()
}

// pickTime returns one of a few past times, so that steps often meet. They lie around noon, and the clock stays
// near midnight, so nothing expires during a step.
func (w *world) pickTime() int64 {
	const spacing = 5 * day
	newest := time.Now().Add(-day).Truncate(spacing).Add(12 * time.Hour)
	return newest.Add(-time.Duration(w.random.IntN(8))*spacing - pick(w, 0, 0, time.Second)).UnixMilli()
}

// pickDevice returns a device with its tenant. It adds the device if it does not exist.
func (w *world) pickDevice() claim {
	name := pick(w, names...)
	for w.model.devices[name].tenant == "" {
		w.create(claim{pick(w, tenants...), name})
	}
	return claim{w.model.devices[name].tenant, name}
}

func (w *world) newValue() int64 {
	w.values++
	return w.values
}

func (w *world) whileOwned(c claim) func() bool { return func() bool { return w.model.owns(c) } }

func (w *world) create(c claim) {
	w.perform(request{
		kind: "create", details: c.String(), applies: w.whileOwned(claim{name: c.name}), apply: func(m *model) { m.create(c) },
		send: func(ctx context.Context) error {
			d := provision.Device{Endpoint: c.name, Mode: provision.NoSec, ResourceTimestamps: provision.Some(true)}
			_, err := w.node.fleetOf(c.tenant).Register(ctx, d, api.IdempotencyKey{})
			return err
		},
	})
}

// entry has the values of a file for one cell.
type entry struct {
	name   string
	at     cell
	values []int64
}

// newEntry returns values that equal, continue, shorten or contradict the stored ones.
func (w *world) newEntry(name string, at cell) entry {
	stored := w.model.devices[name].cells[at].values
	fresh := w.newValue()
	values := pick(w, stored, append(slices.Clone(stored), fresh), stored[:len(stored)/2], []int64{fresh}, []int64{fresh, fresh}, append([]int64{fresh}, stored...))
	if len(values) == 0 {
		values = []int64{fresh}
	}
	return entry{name, at, values}
}

// newFile returns entries for different cells. Some files are long enough to need several commits for one device.
func (w *world) newFile(name string) (entries []entry) {
	isUsed := map[reading]bool{}
	add := func(name string, at cell) {
		if !isUsed[reading{name: name, cell: at}] {
			isUsed[reading{name: name, cell: at}] = true
			entries = append(entries, w.newEntry(name, at))
		}
	}
	for range 1 + w.random.IntN(16) {
		add(pick(w, name, pick(w, names...)), cell{pick(w, seriesNames...), w.pickTime()})
	}
	if w.oneIn(30) {
		middle := w.pickTime()
		for second := range int64(3500) {
			add(name, cell{seriesNames[0], middle + (second-1750)*1000})
		}
	}
	return entries
}

// csvOf shuffles the rows of the entries, but keeps the order of each cell's values.
func (w *world) csvOf(entries []entry) string {
	var order []int
	for i, e := range entries {
		order = append(order, slices.Repeat([]int{i}, len(e.values))...)
	}
	w.random.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	file := []byte("endpoint,time,series,value,unit\n")
	written := make([]int, len(entries))
	for _, i := range order {
		e := entries[i]
		file = fmt.Appendf(file, "%s,%s,%s,%d,C\n", e.name, time.UnixMilli(e.at.time).Format(time.RFC3339), e.at.series, e.values[written[i]])
		written[i]++
	}
	return string(file)
}

// importFile imports readings of any devices, which may be missing or belong to the other tenant.
func (w *world) importFile() {
	c := w.pickDevice()
	entries := w.newFile(c.name)
	file := w.csvOf(entries)
	options := historyimport.Request{Replace: w.oneIn(3), DryRun: w.oneIn(8)}
	options.Source.Type = "heat"
	var report historyimport.Report
	var want totals
	w.perform(request{
		kind: "import", isPiecemeal: true,
		details: fmt.Sprintf("into %s (replace: %t, dry run: %t) %d cells: %s", c.tenant, options.Replace, options.DryRun, len(entries), entries[:min(len(entries), 16)]),
		send: func(ctx context.Context) (err error) {
			to := historyimport.Tenant{ID: c.tenant, Directory: w.node.fleetOf(c.tenant), Store: w.node.dataOf(c.tenant)}
			observer := historyimport.Observer{Storing: func(historyimport.Totals) {}, Event: func(historyimport.Event) error { return nil }}
			report = historyimport.Report{}
			received, err := w.node.importer.Receive(ctx, to, strings.NewReader(file), options)
			if err == nil {
				report, err = received.Run(ctx, api.Consent{historyimport.EffectReplace}, observer)
			}
			return err
		},
		apply: func(m *model) {
			if options.DryRun {
				m = m.clone()
			}
			want = totals{}
			for _, e := range entries {
				m.importCell(claim{c.tenant, e.name}, e.at, e.values, options.Replace, &want)
			}
		},
		verify: func() {
			got := totals{report.Added, report.Present, report.Replaced, report.Problems}
			if got != want {
				w.failf("the import reports %+v, not %+v", got, want)
			}
		},
	})
}

func (e entry) String() string { return fmt.Sprintf("%s:%s=%v", e.name, e.at, e.values) }

// upload lets a device register and send a new reading for a past time.
func (w *world) upload() {
	c := w.pickDevice()
	at := cell{pick(w, seriesNames...), w.pickTime()}
	value := w.newValue()
	isSent := false
	w.perform(request{
		kind: "upload", details: fmt.Sprint(reading{c.name, at, value}), isPiecemeal: true,
		applies: func() bool { // an expired reading would get the server's time, and a repeated one may match a last value
			isFirst := !isSent
			isSent = true
			return isFirst && at.time >= w.model.oldest[c.tenant] && !must(w.node.fleetOf(c.tenant).Registration(w.node.ctx, w.node.id(c.name))).Suspended
		},
		apply: func(m *model) { m.upload(c, at, value) },
		send: func(context.Context) error {
			err := w.post(c.name, "rd", lwm2m.FormatLink, "</3303/0>", coap.Created, "ep="+c.name, "lwm2m=1.1")
			if err != nil {
				return err
			}
			pack := fmt.Sprintf(`[{"n":"/3303/0/%d","v":%d,"t":%d}]`, resources[at.series], value, at.time/1000)
			return w.post(c.name, "dp", lwm2m.FormatSenMLJSON, pack, coap.Changed)
		},
	})
}

// erase erases a device, or a name that is free or belongs to the other tenant. Replaced devices keep their readings.
func (w *world) erase() {
	c := claim{pick(w, tenants...), pick(w, names...)}
	if !w.oneIn(3) {
		c = w.pickDevice()
	}
	until := min(w.pickTime(), w.pickTime())
	isRefused := false
	w.perform(request{
		kind: "erase", details: fmt.Sprint(c, " until ", show(until)), apply: func(m *model) { m.erase(c, until) },
		send: func(ctx context.Context) error {
			wanted := api.ErasureRequest{Until: time.UnixMilli(until), SpareReplaced: true}
			eraser := w.node.eraserOf(c.tenant)
			plan, err := eraser.PlanErasure(ctx, w.node.id(c.name), wanted)
			if !w.model.owns(c) && errors.Is(err, api.ErrNotFound) {
				plan, err = eraser.PlanErasureOfName(ctx, c.name, wanted)
			}
			if err == nil {
				_, err = eraser.Apply(ctx, plan, withoutAudit)
			}
			// A time before the cut-off changes nothing, and is refused if a former tenant may still have older data.
			isRefused = errors.Is(err, api.ErrUnprocessable) && until < w.model.cutoffs[c] && w.model.hasMoved(c.name)
			if isRefused {
				w.logf("  %v", err)
				return nil
			}
			return err
		},
		verify: func() {
			remains := func(row archived) bool { return !row.mayBeGone && w.model.erases(c, until, row) }
			if until < w.model.cutoffs[c] && !isRefused && slices.ContainsFunc(w.model.archive, remains) {
				w.failf("the erasure has succeeded, although it leaves older rows in the archive")
			}
		},
	})
}

func (w *world) backUp() {
	w.logf("backup %d", len(w.backups))
	w.backups = append(w.backups, backup{w.node.Store.Clone(), time.Now(), w.model.clone()})
	w.compare()
}

// consenting accepts the effects of every recovery.
type consenting struct{ recovery.Cluster }

func (c consenting) Recover(ctx context.Context, r *recovery.Request) (recovery.Result, error) {
	r.Consent = api.Consent{recovery.ConfirmRecovery, recovery.ConfirmUnverifiedKeys}
	return c.Cluster.Recover(ctx, r)
}

// recover recovers one device or all devices of a tenant from any earlier backup.
func (w *world) recover() {
	if len(w.backups) == 0 {
		return
	}
	number := w.random.IntN(len(w.backups))
	b := w.backups[number]
	tenant := pick(w, tenants...)
	selected := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !b.model.owns(claim{tenant, name}) })
	if len(selected) == 0 {
		return
	}
	selection := recovery.Selection{IsAll: true}
	if w.oneIn(3) {
		selected = []string{pick(w, selected...)}
		selection = recovery.Selection{Devices: selected}
	}
	fills := w.oneIn(2)
	w.perform(request{
		kind: "recover", details: fmt.Sprintf("%v of %s from backup %d (fill: %t)", selected, tenant, number, fills), isPiecemeal: true,
		// History from a backup brings the cut-off of a tenant to which its device has moved. The model leaves out the
		// recoveries for which it cannot tell whether that erasure has concerned the same life of the name.
		applies: func() bool {
			return !slices.ContainsFunc(selected, func(name string) bool {
				c := claim{tenant, name}
				getsHistory := w.model.devices[name].tenant == "" || fills && w.model.owns(c)
				return getsHistory && w.model.moves[c].isUnclear && w.model.moves[c].erased > w.model.cutoffs[c]
			})
		},
		apply: func(m *model) {
			for _, name := range selected {
				m.recover(claim{tenant, name}, b.model, fills)
			}
		},
		send: func(ctx context.Context) error {
			env := w.node.Env
			job := recovery.Job{
				Source: &recovery.Source{
					Records: b.store, Time: b.time, Tenant: access.Stored(tenant),
					Seal: env.Seal, Key: env.Key, Shards: env.Shards,
				},
				Cluster: consenting{w.node.Recovery.In(access.Stored(tenant))}, FillsExisting: fills,
			}
			preview, err := job.Preview(ctx, selection)
			if err == nil && job.HasWork(preview) {
				_, err = job.Run(ctx)
			}
			return err
		},
	})
}

func (w *world) remove() {
	c := w.pickDevice()
	fromArchive := w.oneIn(4)
	w.perform(request{
		kind: "remove", details: fmt.Sprintf("%s (from the archive: %t)", c, fromArchive), applies: w.whileOwned(c),
		apply: func(m *model) { m.remove(c, fromArchive) },
		send: func(ctx context.Context) error {
			return w.node.fleetOf(c.tenant).DeleteObject(api.WithFromArchive(ctx, fromArchive), w.node.id(c.name), api.Cascade{})
		},
	})
	if w.oneIn(2) {
		w.recover()
	}
}

func (w *world) move() {
	c := w.pickDevice()
	to := c.other().tenant
	w.perform(request{
		kind: "move", details: fmt.Sprint(c, " to ", to), apply: func(m *model) { m.move(c, to, time.Now().UnixMilli()) },
		// The model leaves out moves to a tenant that has a later cut-off, which need a confirmation and erase readings.
		applies: func() bool { return w.model.owns(c) && w.model.cutoffs[claim{to, c.name}] <= w.model.cutoffs[c] },
		send: func(ctx context.Context) error {
			return w.node.fleetOf(c.tenant).MoveDevice(ctx, w.node.id(c.name), to)
		},
	})
}

// replaceDevice records the exchange of a meter, or undoes one. Each device keeps its own readings.
func (w *world) replaceDevice() {
	old, successor := w.pickDevice(), w.pickDevice()
	at := time.UnixMilli(w.pickTime())
	undoes := w.oneIn(3)
	w.perform(request{
		kind: "replace", details: fmt.Sprintf("%s by %s (undo: %t)", old, successor, undoes), apply: func(*model) {},
		applies: func() bool {
			return old != successor && w.model.owns(old) && w.model.owns(claim{old.tenant, successor.name})
		},
		send: func(ctx context.Context) (err error) {
			f := w.node.fleetOf(old.tenant)
			if undoes {
				err = f.UndoReplacement(ctx, w.node.id(old.name), false)
			} else {
				_, err = f.Replace(ctx, w.node.id(old.name), w.node.id(successor.name), at)
			}
			if errors.Is(err, api.ErrConflict) || errors.Is(err, api.ErrUnprocessable) { // one of them takes part in another exchange
				w.logf("  %v", err)
				return nil
			}
			return err
		},
	})
}

func (w *world) deleteRange() {
	c := w.pickDevice()
	from := w.pickTime()
	to := from + pick(w, time.Second, 6*day).Milliseconds()
	fromArchive := w.oneIn(2)
	w.perform(request{
		kind: "delete", details: fmt.Sprintf("%s from %s to %s (from the archive: %t)", c, show(from), show(to), fromArchive),
		applies: w.whileOwned(c), needsRepeating: true, apply: func(m *model) { m.deleteRange(c, from, to, fromArchive) },
		send: func(ctx context.Context) error {
			filter := api.MeasurementFilter{Source: w.node.id(c.name), HasSource: true, From: time.UnixMilli(from), To: time.UnixMilli(to)}
			return w.node.dataOf(c.tenant).DeleteMeasurements(api.WithFromArchive(ctx, fromArchive), filter)
		},
	})
}

func (w *world) changeRetention() {
	tenant := pick(w, tenants...)
	period := pick(w, 12*day, 30*day, usualRetained, usualRetained)
	w.logf("%s keeps %d days", tenant, period/day)
	w.retained[access.Stored(tenant)].Store(int64(period))
	w.noteRetention()
	w.compare()
}

func (w *world) passDays() {
	w.restart(time.Duration(1+w.random.IntN(8)) * day)
	w.logf("restart on %s", show(time.Now().UnixMilli()))
	w.noteRetention()
	w.compare()
}

// pack does the hourly work, which packs old measurements into chunks and deletes expired ones.
func (w *world) pack() {
	w.perform(request{kind: "pack", apply: func(*model) {}, send: func(ctx context.Context) (err error) {
		for shard := range ids.Shard(w.node.Env.Shards) {
			at, _ := w.node.Door.Led(shard)
			err = errors.Join(err, w.node.data.KeepShard(ctx, at))
		}
		return err
	}})
}

// repeat repeats a request that was interrupted some steps ago.
func (w *world) repeat() {
	if len(w.postponed) > 0 {
		r := w.postponed[0]
		w.postponed = w.postponed[1:]
		w.perform(r)
	}
}

// mortalStore is an archive whose writer is killed after a number of files.
type mortalStore struct {
	archive.Store
	putsLeft int
}

func (s *mortalStore) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	if s.putsLeft == 0 {
		return errKilled
	}
	s.putsLeft--
	return s.Store.Put(ctx, name, write)
}

// runArchive updates the archive, sometimes after a run that was killed.
func (w *world) runArchive() {
	w.compare()
	w.logf("archive")
	folder := must(archive.LockFolder(w.archive, parquetarchive.PrivateFolder))
	defer folder.Close()
	options := parquetarchive.Options{Feed: archiveFeed{w.node.feed, w.node.eraser}, Store: &mortalStore{folder, w.random.IntN(12)}}
	_, err := parquetarchive.Run(w.node.ctx, options)
	if errors.Is(err, errKilled) {
		w.logf("  killed and repeated")
		w.interrupted["archive"]++
		options.Store = folder
		_, err = parquetarchive.Run(w.node.ctx, options)
	}
	w.check(err)
	w.model.runArchive()
	w.compareArchive()
}

// withoutAudit is the api.ErasureAuditor of the model's node, which has no audit log.
func withoutAudit(ctx context.Context, _ []api.ErasureEntry, erase func(context.Context) error) error {
	return erase(ctx)
}
