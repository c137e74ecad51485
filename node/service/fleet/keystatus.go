package fleet

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/credentials"
	"dormouse/node/service/groups"
	"dormouse/node/service/searchindex"
)

// keyQuery makes a search read the keys of the matching devices. Unlike the roster, these records are never stale.
type keyQuery struct {
	Terms string     `json:"terms,omitempty"` // the filter's terms about keys
	After ids.Object `json:"after,omitempty"`
	Limit int        `json:"limit,omitempty"` // how many devices to list; with 0, all are counted instead

	// IsForPlain selects the devices whose plain bootstrap has secrets, whatever their credentials. It excludes Terms.
	IsForPlain bool `json:"isForPlain,omitempty"`
}

// keyResult is the result of a keyQuery.
type keyResult struct {
	Status  credentials.RotationStatus `json:"status"`
	Devices []keyHolder                `json:"devices,omitempty"`
}

type keyHolder struct {
	ID       ids.Object `json:"id"`
	Endpoint string     `json:"endpoint"`
}

func compareKeyHolders(a, b keyHolder) int { return cmp.Compare(a.ID, b.ID) }

func (r *keyResult) add(other keyResult) {
	r.Status.Add(other.Status)
	r.Devices = append(r.Devices, other.Devices...)
}

// keepFirst keeps the devices with the lowest IDs.
func (r *keyResult) keepFirst(limit int) {
	slices.SortFunc(r.Devices, compareKeyHolders)
	r.Devices = r.Devices[:min(limit, len(r.Devices))]
}

// KeyStatus implements credentials.RotationService.
func (f *Fleet) KeyStatus(ctx context.Context, s credentials.RotationSelection) (credentials.RotationStatus, error) {
	found, err := f.findKeys(ctx, s, keyQuery{})
	return found.Status, err
}

// findKeys runs a query for a selection. It fails rather than leave out a shard.
func (f *Fleet) findKeys(ctx context.Context, s credentials.RotationSelection, q keyQuery) (keyResult, error) {
	if s.Endpoint != "" && q.IsForPlain {
		return f.findPlainBootstrapOf(s.Endpoint)
	}
	if s.Endpoint != "" {
		return f.findKeyOf(s.Endpoint, &q)
	}
	search, err := groups.ParseSelection("Correct the filter first: ", s.Filter)
	if err != nil {
		return keyResult{}, err
	}
	aboutKeys, others := credentials.SplitFilter(search.ForAction(s.IncludeUnknown))
	others.Current = q.After == 0
	if q.IsForPlain {
		others.Words = search.Words
	}
	q.Terms += " " + aboutKeys.String()
	all, err := f.searchAllShards(ctx, others, searchRequest{Keys: &q})
	all.Keys.keepFirst(q.Limit)
	return all.Keys, err
}

// readCredentials returns the credentials of an endpoint in any tenant, or the zero value if it has none.
func (f *Fleet) readCredentials(name string) (endpoint.Credentials, error) {
	id := f.env.Key.Endpoint(name)
	record, found, err := f.request().get(f.env.Shards.Of(id), wire.ClassCredentials, wire.EndpointKey(id))
	if !found {
		return endpoint.Credentials{}, err
	}
	return endpoint.ParseCredentials(record)
}

func (f *Fleet) findKeyOf(name string, q *keyQuery) (keyResult, error) {
	c, err := f.readCredentials(name)
	if err != nil {
		return keyResult{}, err
	}
	id := f.env.Key.Endpoint(name).Object()
	configuration, _, isConfigured, err := f.request().provisioned(id) // it finds only the tenant's devices
	if err != nil {
		return keyResult{}, err
	}
	keys := endpoint.KeyStatusOf(c, &configuration)
	isOwn := c.Endpoint == name && c.Tenant == f.whose.tenant || configuration.Device.Endpoint == name
	if !isOwn || !keys.HasKey {
		return keyResult{}, api.Refuse(api.ErrNotFound, "endpointId %q has no pre-shared key.", name)
	}
	collector := q.newCollector(f.lastBackupBegan())
	collector.take(keyHolder{id, name}, keys, c.Changed)
	if isConfigured && q.Terms == "" {
		collector.Status.CountBootstrap(&configuration.Device, configuration.Gate)
	}
	return collector.keyResult, nil
}

type keyCollector struct {
	keyResult
	terms search.Search
	limit int

	backupBegan time.Time
	counted     map[ids.Object]bool
	inputs      searchindex.Inputs // the kinds of records that were read
}

// lastBackupBegan returns when the last successful backup began, or the zero time.
func (v view) lastBackupBegan() time.Time {
	if v.env.LastBackupBegan == nil {
		return time.Time{}
	}
	return v.env.LastBackupBegan()
}

func (q *keyQuery) newCollector(backupBegan time.Time) *keyCollector {
	terms, _ := search.Parse(q.Terms) // findKeys has written them
	return &keyCollector{terms: terms, limit: q.Limit, backupBegan: backupBegan, counted: map[ids.Object]bool{}, inputs: searchindex.KeyRecords}
}

func (k *keyCollector) take(device keyHolder, keys endpoint.KeyStatus, changed time.Time) {
	switch {
	case !k.terms.Match(&search.Device{KeyState: int(keys.State())}, nil, changed):
	case k.limit == 0:
		k.Status.Count(keys.Ring)
		k.counted[device.ID] = true
		if keys.Ring.AwaitsBackup(func() time.Time { return k.backupBegan }) {
			k.Status.AwaitingBackup++
		}
	default:
		i, _ := slices.BinarySearchFunc(k.Devices, device, compareKeyHolders) // isFullBefore relies on the order
		k.Devices = slices.Insert(k.Devices, i, device)
	}
}

// isFullBefore reports whether a page has enough devices with lower IDs than the given one.
func (k *keyCollector) isFullBefore(id ids.Object) bool {
	return k.limit > 0 && len(k.Devices) >= k.limit && k.Devices[k.limit-1].ID < id
}

// readsAllKeys reports whether a keyQuery needs no roster. It then also finds the keys of devices that have never registered.
func (l *searcher) readsAllKeys() bool {
	return l.args.Keys != nil && !l.args.Keys.IsForPlain && len(l.search.Words) == 0 && l.scope == nil
}

// collectKeys runs the keyQuery for the devices that scanTable has matched in a shard.
func (l *searcher) collectKeys(shard ids.Shard) error {
	q := l.args.Keys
	result := &l.result.Keys
	if q.Limit > 0 && len(result.Devices) == q.Limit && l.env.Shards.OfObject(result.Devices[q.Limit-1].ID) < shard {
		return nil // the page is full
	}
	collector := q.newCollector(l.lastBackupBegan())
	err := l.scanKeys(shard, collector)
	result.add(collector.keyResult)
	result.keepFirst(q.Limit)
	return err
}

// scanKeys passes the selected devices of a shard to a collector.
func (l *searcher) scanKeys(shard ids.Shard, k *keyCollector) error {
	if l.args.Keys.IsForPlain {
		return l.scanKeyRecords(shard, wire.ClassProvision, k, l.collectPlainBootstrap)
	}
	err := l.scanKeyRecords(shard, wire.ClassCredentials, k, l.collectServerKey)
	if err != nil {
		return err
	}
	return l.scanKeyRecords(shard, wire.ClassProvision, k, l.collectConfiguration)
}

// scanKeyRecords visits the records of a class whose devices may belong to the page.
func (l *searcher) scanKeyRecords(shard ids.Shard, class wire.Class, k *keyCollector, visit func(*keyCollector, ids.Endpoint, []byte) error) error {
	if l.needsInventory() && len(l.matched)*recordsPerLookup <= l.tables[shard].Len() {
		return l.lookUpKeyRecords(shard, class, k, visit)
	}
	after := l.args.Keys.After
	var failed error
	err := l.state.Scan(shard, class, wire.EndpointKey(after.Endpoint()), nil, false, func(key, record []byte) bool {
		id, _ := ids.ParseEndpoint(key) // every key of these classes is an ID
		if k.isFullBefore(id.Object()) {
			return false
		}
		if id.Object() != after {
			failed = visit(k, id, record)
		}
		return failed == nil
	})
	return errors.Join(err, failed)
}

// recordsPerLookup is about how many records a scan reads and parses in the time that it takes to look up a single one.
const recordsPerLookup = 4

// lookUpKeyRecords is like scanKeyRecords, but reads only the records of the matched devices.
func (l *searcher) lookUpKeyRecords(shard ids.Shard, class wire.Class, k *keyCollector, visit func(*keyCollector, ids.Endpoint, []byte) error) error {
	for _, id := range l.matched {
		if id <= l.args.Keys.After || k.isFullBefore(id) {
			continue
		}
		record, found, err := l.get(shard, class, wire.EndpointKey(id.Endpoint()))
		if found {
			err = visit(k, id.Endpoint(), record)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// needsInventory reports whether the search can match only devices that are in the inventory.
func (l *searcher) needsInventory() bool {
	return l.scope != nil || slices.ContainsFunc(l.search.Words, func(w search.Word) bool { return !w.Key.IsName() })
}

func (l *searcher) isMatched(id ids.Endpoint) bool {
	_, isMatched := slices.BinarySearch(l.matched, id.Object())
	return isMatched
}

// collectServerKey takes a device if its credentials hold a pre-shared key.
func (l *searcher) collectServerKey(k *keyCollector, id ids.Endpoint, record []byte) error {
	c, err := endpoint.ParseCredentials(record)
	if err != nil || c.Tenant != l.whose.tenant || !c.HasPreSharedKey() {
		return err
	}
	isSelected := l.isMatched(id) || l.readsAllKeys()
	if !isSelected {
		isSelected, err = l.matchesUnlisted(k, id, c.Endpoint)
	}
	if isSelected {
		k.take(keyHolder{id.Object(), c.Endpoint}, endpoint.KeyStatusOf(c, nil), c.Changed)
	}
	return err
}

// collectConfiguration takes a device if its only pre-shared key is its bootstrap key. It also adds the configuration of
// each selected device to the status.
func (l *searcher) collectConfiguration(k *keyCollector, id ids.Endpoint, record []byte) error {
	if !l.isMatched(id) && !l.readsAllKeys() {
		return nil
	}
	p, err := endpoint.ParseProvision(record)
	if err == nil && p.Device.HasOnlyBootstrapKey() {
		err = l.collectBootstrapKey(k, id, &p)
	}
	isSelected := k.counted[id.Object()] || l.isMatched(id) && len(k.terms.Words) == 0
	if isSelected && k.limit == 0 {
		k.Status.CountBootstrap(&p.Device, p.Gate)
	}
	return err
}

func (l *searcher) collectBootstrapKey(k *keyCollector, id ids.Endpoint, p *endpoint.Provision) error {
	k.inputs |= searchindex.ObjectRecords
	_, isOwn, err := l.records(id)
	if !isOwn {
		return err
	}
	keys, err := endpoint.ReadKeyStatus(l.state, l.env.Shards.Of(id), id)
	k.take(keyHolder{id.Object(), p.Device.Endpoint}, keys, p.Changed)
	return err
}

// matchesUnlisted reports whether a search for text matches an endpoint that has a key, but is not in the inventory yet.
func (l *searcher) matchesUnlisted(k *keyCollector, id ids.Endpoint, name string) (bool, error) {
	if l.needsInventory() || !l.search.Match(&search.Device{Name: name, Endpoint: name}, nil, l.now) {
		return false, nil
	}
	k.inputs |= searchindex.ObjectRecords
	_, isListed, err := l.state.Get(l.env.Shards.Of(id), wire.ClassRegistration, wire.EndpointKey(id), nil)
	return err == nil && !isListed, err
}
