package fleet

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/search"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/inventory"
	"dormouse/node/service/searchindex"
)

// The resources whose last known values campaigns use.
var utcOffset, timeZone, automaticUpgrade = lwm2m.NewPath(3, 0, 14), lwm2m.NewPath(3, 0, 15), lwm2m.NewPath(5, 0, 14)

const (
	// traitNeeds selects the device attributes that a campaign compares to find out what its failed devices
	// have in common (rollout.Traits).
	traitNeeds search.Needs = 1<<search.Hardware | 1<<search.Revision | 1<<search.Firmware | 1<<search.Type | 1<<search.Cell
	// maxZoneBytes limits the length of a time zone name that a device reports. Every valid name is shorter.
	maxZoneBytes = 64
)

// CampaignFacts reads the current records of the given devices in one shard, and returns the facts that
// a campaign needs about them, in the same order. Devices that were deleted or belong to another tenant
// are omitted.
func (f *Fleet) CampaignFacts(ctx context.Context, at owner.Here, devices []ids.Object, searches []search.Search) ([]rollout.Facts, error) {
	if f.roster == nil {
		return nil, errors.New("the device search index is not available")
	}
	var all search.Search
	for _, s := range searches {
		all.Words = append(all.Words, s.Words...)
	}
	groups, err := f.ResolveGroups(ctx, searches...)
	if err != nil {
		return nil, err
	}
	r := factsReader{view: f.view, shard: at.Shard(), searches: searches, groups: groups, now: time.Now()}
	state, done := wire.Cursor(f.env.State, r.shard)
	defer done()
	r.state, r.device.Node, r.describer = state, f.nodeName(0), f.roster.NewReader(r.shard, all.Needs()|traitNeeds)
	if r.resources, err = f.resourcesOfWords(&all); err != nil {
		return nil, err
	}
	list := make([]rollout.Facts, 0, len(devices))
	for _, id := range devices {
		facts, found, err := r.read(id)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		if found {
			list = append(list, facts)
		}
	}
	return list, nil
}

// factsReader holds the state of one call of CampaignFacts.
type factsReader struct {
	view
	shard     ids.Shard
	searches  []search.Search
	groups    []search.Groups // the resolved groups of each search
	resources filterResources // the resources that any of the searches filters by
	now       time.Time
	describer *searchindex.Reader
	device    search.Device
}

// read returns the campaign facts of one managed object. found is false if the object does not exist or
// belongs to another tenant.
func (r *factsReader) read(id ids.Object) (facts rollout.Facts, found bool, err error) {
	key := wire.EndpointKey(id.Endpoint())
	registration, found, err := r.get(r.shard, wire.ClassRegistration, key)
	if err != nil {
		return facts, false, err
	}
	if !found {
		m, found, err := r.other(id)
		return rollout.Facts{ID: id, Traits: rollout.Traits{Type: m.Type}}, found, err
	}
	contact, found, err := r.get(r.shard, wire.ClassContact, key)
	if err != nil || !found {
		return facts, false, err
	}
	records, err := inventory.ParseDevice(id.Endpoint(), registration, contact)
	if err != nil || !r.whose.has(records.Record.Tenant) {
		return facts, false, err
	}
	d := &r.device
	if err := r.describer.Describe(records.ID, registration, contact, d); err != nil {
		return facts, false, err
	}
	if err := r.resources.setFromRecords(r.view, records.ID, d); err != nil {
		return facts, false, err
	}
	var defaults *endpoint.Defaults
	if r.env.Defaults != nil {
		defaults = r.env.Defaults(records.Record.Tenant)
	}
	facts = rollout.Facts{
		ID: id, Traits: rollout.Traits{Hardware: d.Hardware, Revision: d.Revision, Firmware: d.Firmware, Type: d.Type, Cell: d.Cell},
		LwM2M: true, EndDevice: records.Contact.Gateway != 0, NoFirmware: records.Record.TakesNoFirmware(defaults), Misses: make([]string, len(r.searches)),
	}
	facts.Replaced = records.Record.Replacement().IsReplaced()
	for _, p := range records.Record.Replacement().Previous.Line {
		facts.Predecessors = append(facts.Predecessors, p.ID)
	}
	facts.Unread = d.Hardware == "" && (records.Contact.Unread || records.Contact.LastContact.IsZero())
	d.Heard = records.Contact.LastContact // Describe gives only whole seconds
	for i := range r.searches {
		facts.Misses[i] = r.searches[i].FirstMiss(d, r.groups[i], r.now)
		facts.Doubt = cmp.Or(facts.Doubt, r.searches[i].FirstDoubt(d, r.groups[i], r.now))
	}
	r.addCheckIns(&facts, &records)
	if records.Contact.Values > 0 {
		err = r.addValues(&facts)
	}
	return facts, err == nil, err
}

// addCheckIns sets the fields of facts that describe when the device is reachable: its check-in
// interval, its next check-in, and whether it is absent. If the check-ins are irregular, the median
// interval is used.
func (r *factsReader) addCheckIns(facts *rollout.Facts, records *records) {
	known := r.rhythmFacts(records, r.now)
	status := checkin.At(&known, r.now)
	median, _ := known.Beats.Usual()
	switch status.State {
	case checkin.AlwaysOn:
	case checkin.Awake:
		facts.Interval = cmp.Or(status.Usual, median)
	case checkin.Asleep, checkin.NotResponding:
		facts.Interval = cmp.Or(status.Usual, median)
		facts.Next = cmp.Or(status.Next, known.Last.Add(facts.Interval)).UTC()
	default:
		facts.Absent = true
	}
}

// addValues sets the device's UTC offset, its time zone and whether it installs firmware automatically,
// based on its last known values.
func (r *factsReader) addValues(facts *rollout.Facts) (err error) {
	text := func(path lwm2m.Path) string {
		last, found, fault := r.readLastValue(facts.ID.Endpoint(), path)
		err = cmp.Or(err, fault)
		if !found || len(last.Value.Text()) > maxZoneBytes {
			return ""
		}
		return strings.Trim(last.Value.String(), " \x00")
	}
	facts.Offset, facts.Zone = text(utcOffset), text(timeZone)
	switch text(automaticUpgrade) {
	case "true", "1", "01": // without a resource definition, the value is stored as received
		facts.SelfInstalls = true
	}
	return err
}
