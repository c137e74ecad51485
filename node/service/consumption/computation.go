package consumption

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/ids"
	"dormouse/internal/domain/metering"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/telemetry/fleetseries"
)

// The devices of a query are processed in blocks, so that only the results of one block are in memory at a time.
const (
	maxDevicesPerBlock = 4000
	maxResultsPerBlock = 100_000 // devices × periods
)

// computation holds the state of one query while it runs.
type computation struct {
	*Service
	query  Query
	limits *limits
	plan   metering.Plan

	periodNames []string
	rowNames    []string // the field "period" of the rows of one device or group
	expected    []int    // the field "expected" of the rows of one device

	selection selection
	groups    Groups
	rowGroups []ids.Object // the groups that get rows
	sums      *groupSums   // set by groupRows

	read    atomic.Int64     // the number of measurements that have been read
	tallies []metering.Tally // of all devices, for each period
	whole   metering.Tally
}

// prepare checks a query against the limits, and selects its devices and groups. It reads no measurements. Unless
// it fails, the caller must close the selection.
func (s *Service) prepare(ctx context.Context, q Query, l *limits) (*computation, error) {
	periods, err := q.periods()
	if err != nil {
		return nil, err
	}
	c := &computation{
		Service: s, query: q, limits: l, plan: metering.NewPlan(q.Rules, periods, time.Now()),
		tallies: make([]metering.Tally, len(periods)), selection: selection{dir: s.TempDir, omitsNames: q.ByGroup},
	}
	allExpected := 0
	for i, period := range periods {
		c.periodNames = append(c.periodNames, q.Period.Name(period.Start))
		c.expected = append(c.expected, c.plan.Periods[i].Expected)
		allExpected += c.plan.Periods[i].Expected
	}
	c.rowNames = c.periodNames
	if q.SumPeriods {
		c.rowNames = []string{q.RangeName()}
		c.expected = []int{allExpected}
	}
	// In the order search.New, no device moves between the pages of the search.
	parsed := search.Search{Words: q.Search.Words, Order: search.New, NamesOnly: true, WithAttributes: q.Search.WithAttributes}
	parsed.Mode = q.Search.Mode
	parsed.Bound = q.Search.Bound
	parsed.Evaluation = q.Search.Evaluation
	if q.ByGroup {
		if err := c.selectGroups(ctx); err != nil {
			return nil, err
		}
	}
	if q.Parent != 0 {
		parsed.Words = append(slices.Clone(parsed.Words), search.InGroup(q.Parent).Words...)
	}
	if q.Source != 0 && !q.selectsLineOfSource() {
		err = s.selectDevice(ctx, parsed, q.Source, &c.selection)
	} else {
		err = c.selectDevices(ctx, parsed)
	}
	if err == nil && q.Source != 0 && c.selection.count == 0 {
		err = api.Refuse(api.ErrNotFound, "There is no device with ID %s among the selected devices.", q.Source)
	}
	if err != nil {
		c.selection.close()
	}
	return c, err
}

func (c *computation) selectGroups(ctx context.Context) (err error) {
	if c.groups, err = c.Finder.GroupsWithParents(ctx); err != nil {
		return err
	}
	if _, found := c.groups[c.query.Parent]; c.query.Parent != 0 && !found {
		_, err = c.Finder.Find(ctx, search.InGroup(c.query.Parent), api.Page{Size: 1}) // rejects a dynamic group
		return cmp.Or(err, api.Refuse(api.ErrNotFound, "There is no group with ID %s.", c.query.Parent))
	}
	c.rowGroups = c.groups.childrenOf(c.query.Parent)
	return c.checkRowCount(int64(len(c.rowGroups)), "groups")
}

func (c *computation) checkDeviceCount(devices int64) error {
	if devices > c.limits.devices {
		return c.limits.exceeded("The search filter matches %d devices, but the limit is %d.", devices, c.limits.devices)
	}
	if c.query.ByGroup {
		return nil
	}
	return c.checkRowCount(devices, "devices")
}

// checkRowCount returns an error if the given number of devices or groups would have too many rows.
func (c *computation) checkRowCount(count int64, noun string) error {
	if rows := count * int64(len(c.rowNames)); rows > c.limits.rows {
		return c.limits.exceeded("%d %s and %d %ss make %d rows, but the limit is %d.",
			count, noun, len(c.rowNames), c.query.Period, rows, c.limits.rows)
	}
	return nil
}

func (c *computation) rowCount() int {
	if c.query.ByGroup {
		return len(c.rowGroups) * len(c.rowNames)
	}
	return c.selection.count * len(c.rowNames)
}

// deviceRows passes the rows of all devices to emit, each with the attributes of its device.
func (c *computation) deviceRows(ctx context.Context, emit func(DeviceRow, attributeList) error) error {
	return c.eachDevice(ctx, func(d *device, results *DeviceResults) error {
		id := d.id.String()
		for i, r := range results.Periods {
			if r.OutOfService {
				continue
			}
			row := DeviceRow{
				ID: id, Name: d.name, Endpoint: results.Endpoint, Period: c.rowNames[i],
				Unallocated: r.Unallocated, Readings: r.Readings, Flags: r.Flags.Names(),
			}
			if r.HasValue() {
				row.Value = new(r.Value)
			}
			if c.query.Kind == metering.Interval {
				row.Expected = new(c.expected[i] - r.Excused)
			}
			if r.Dials != nil {
				row.setDials(r.Dials, c.query.From.Location())
			}
			if err := emit(row, d.attributes); err != nil {
				return err
			}
		}
		return nil
	})
}

// groupRows passes the rows of all groups to emit, after it has read all devices.
func (c *computation) groupRows(ctx context.Context, emit func(GroupRow, attributeList) error) error {
	c.sums = newGroupSums(c.groups, c.rowGroups, len(c.rowNames))
	err := c.eachDevice(ctx, func(_ *device, results *DeviceResults) error {
		c.sums.add(results.Groups, results.Periods)
		return nil
	})
	if err != nil {
		return err
	}
	// The recipients of a report for some devices must not learn the names of other customers' groups.
	hidesOtherGroups := c.query.Search.IsStored && c.query.Parent == 0 && len(c.query.Search.Words) > 0
	for i := range c.rowGroups {
		id := c.rowGroups[i]
		if hidesOtherGroups && !hasDevices(c.sums.tallies[id]) {
			continue
		}
		err = c.emitTallies(id.String(), c.groups[id].Name, c.sums.tallies[id], emit)
		if err != nil {
			return err
		}
	}
	return nil
}

func hasDevices(tallies []metering.Tally) bool {
	return slices.ContainsFunc(tallies, func(t metering.Tally) bool { return t != metering.Tally{} })
}

// summaryRows passes the rows that follow those of groupRows in a file, and that have no ID: the devices that are in
// none of the listed groups, if there are any, and then the totals.
func (c *computation) summaryRows(emit func(GroupRow, attributeList) error) error {
	if hasDevices(c.sums.others) {
		name := "(in no group)"
		if c.query.Parent != 0 {
			name = "(directly in " + c.groups[c.query.Parent].Name + ")"
		}
		if err := c.emitTallies("", name, c.sums.others, emit); err != nil {
			return err
		}
	}
	return c.emitTallies("", "(total)", c.sums.all, emit)
}

// emitTallies passes one row for each of c.rowNames to emit.
func (c *computation) emitTallies(id, name string, tallies []metering.Tally, emit func(GroupRow, attributeList) error) error {
	for i, tally := range tallies {
		if err := emit(GroupRow{id, name, newTotal(c.rowNames[i], tally)}, ""); err != nil {
			return err
		}
	}
	return nil
}

// totals returns the sum of all devices that have been read, for each period.
func (c *computation) totals() (list []Total) {
	for i, tally := range c.tallies {
		list = append(list, newTotal(c.periodNames[i], tally))
	}
	return list
}

// eachDevice reads the selected devices, adds them to the totals, and calls visit for each of them in order. The
// results that visit gets have one entry for each of c.rowNames.
func (c *computation) eachDevice(ctx context.Context, visit func(*device, *DeviceResults) error) error {
	size := min(maxDevicesPerBlock, maxResultsPerBlock/len(c.tallies))
	var block []device
	err := c.selection.each(func(d device) error {
		block = append(block, d)
		if len(block) < size {
			return nil
		}
		err := c.visitBlock(ctx, block, visit)
		block = block[:0]
		return err
	})
	if err != nil {
		return err
	}
	return c.visitBlock(ctx, block, visit)
}

// visitBlock is eachDevice for some devices.
func (c *computation) visitBlock(ctx context.Context, block []device, visit func(*device, *DeviceResults) error) error {
	all, err := c.readBlock(ctx, block, &c.plan, &c.read)
	if err != nil {
		return err
	}
	for i := range all {
		if c.query.mayWait && all[i].Periods[len(c.tallies)-1].Awaited {
			return ErrAwaited
		}
		for period := range all[i].Periods {
			c.tallies[period].Add(&all[i].Periods[period])
		}
	}
	if c.query.SumPeriods {
		err = c.sumPeriods(ctx, block, all)
	}
	for i := 0; i < len(block) && err == nil; i++ {
		c.addToWhole(all[i].Periods)
		err = visit(&block[i], &all[i])
		if err == nil {
			err = owner.Pause(ctx)
		}
	}
	return err
}

// addToWhole adds the rows of one device to the total of the whole range.
func (c *computation) addToWhole(rows []metering.Result) {
	sum := rows[0]
	if len(rows) > 1 {
		sum = c.plan.Sum(rows)
	}
	c.whole.Add(&sum)
}

// sumPeriods replaces the results of each device with one result for the whole range. A total with a gap is read again
// as one period, because a gap inside the range does not affect the difference between the range's boundaries.
func (c *computation) sumPeriods(ctx context.Context, block []device, all []DeviceResults) error {
	var withGaps []device
	var indexes []int
	for i := range all {
		sum := c.plan.Sum(all[i].Periods)
		if c.plan.Kind == metering.Total && len(c.plan.Periods) > 1 && sum.Flags&metering.Gap != 0 {
			withGaps = append(withGaps, block[i])
			indexes = append(indexes, i)
		}
		all[i].Periods = []metering.Result{sum}
	}
	undivided, err := c.readBlock(ctx, withGaps, c.plan.Undivided(), new(atomic.Int64))
	if err != nil {
		return err
	}
	for n, i := range indexes {
		all[i].Periods = undivided[n].Periods
	}
	return nil
}

// readBlock asks the leaders of the devices' shards for their results, and returns them in the order of the devices.
// It adds the number of their measurements to read.
func (c *computation) readBlock(ctx context.Context, block []device, plan *metering.Plan, read *atomic.Int64) ([]DeviceResults, error) {
	index := make(map[ids.Object]int, len(block))
	list := make([]ids.Object, len(block))
	for i := range block {
		index[block[i].id] = i
		list[i] = block[i].id
	}
	results := make([]DeviceResults, len(block))
	perCall := min(MaxDevicesPerCall, MaxResultsPerCall/len(c.tallies))
	err := c.callShards(ctx, list, perCall, c.limits.callsAtOnce, func(ctx context.Context, d fleetseries.Devices) error {
		part, err := c.readPart(ctx, d, plan, read)
		if err != nil {
			return err
		}
		for i := range d.IDs {
			results[index[d.IDs[i]]] = part.Devices[i]
		}
		return nil
	})
	for i := 0; i < len(results) && err == nil; i++ {
		err = c.flagUnpaired(&results[i])
	}
	return results, err
}

// readPart reads some devices of one shard. Unless it returns an error, the part has all their results.
func (c *computation) readPart(ctx context.Context, d fleetseries.Devices, plan *metering.Plan, read *atomic.Int64) (Part, error) {
	request := Request{
		Devices: d, Series: c.query.Series, Unit: c.query.Unit, Plan: *plan, WithGroups: c.query.ByGroup,
		MaxRead: c.limits.values - read.Load(), Tolerance: c.query.Tolerance.Milliseconds(), WithReadings: c.query.WithReadings,
		IsExport: c.limits.isExport,
	}
	part, err := c.Reader.ReadConsumption(ctx, request)
	if errors.Is(err, api.ErrUnknown) { // its message is meant for changes, not for reads
		return part, errUnavailable
	} else if err != nil {
		return part, err
	}
	if read.Add(part.Read) > c.limits.values {
		return part, c.limits.exceeded("The query would read more than %d million measurements.", c.limits.values/1e6)
	}
	hasOtherPeriods := func(r DeviceResults) bool { return len(r.Periods) != len(plan.Periods) }
	if len(part.Devices) != len(d.IDs) || slices.ContainsFunc(part.Devices, hasOtherPeriods) {
		return part, fmt.Errorf("the leader of shard %d has returned incomplete results", d.In)
	}
	return part, nil
}

// callShards sorts the IDs of some devices, divides them by shard into lists of at most perCall devices, and invokes
// call for each list. At most atOnce calls run concurrently, and the first error cancels the others.
func (s *Service) callShards(
	ctx context.Context, devices []ids.Object, perCall, atOnce int, call func(context.Context, fleetseries.Devices) error,
) error {
	slices.Sort(devices)
	byShard := make([][]ids.Object, s.Shards)
	for _, id := range devices {
		shard := s.Shards.OfObject(id)
		byShard[shard] = append(byShard[shard], id)
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(atOnce)
	for shard, ofShard := range byShard {
		for some := range slices.Chunk(ofShard, perCall) {
			group.Go(func() error {
				if err := ctx.Err(); err != nil {
					return err
				}
				return call(ctx, fleetseries.Devices{In: ids.Shard(shard), IDs: some})
			})
		}
	}
	return group.Wait()
}
