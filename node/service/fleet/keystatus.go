package fleet

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/credentials"
	"dormouse/node/service/groups"
)

// keyQuery makes a search read the credentials of the matching devices. Unlike the roster, these records are never stale.
type keyQuery struct {
	Terms string     `json:"terms,omitempty"` // the filter's terms about keys
	After ids.Object `json:"after,omitempty"`
	Limit int        `json:"limit,omitempty"` // how many devices to list; with 0, all are counted instead

	// IsForPlain selects the devices whose plain bootstrap has secrets, whatever their credentials. It excludes Terms, and
	// requires format level 8.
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

func (r *keyResult) add(other keyResult) {
	r.Status.Add(other.Status)
	r.Devices = append(r.Devices, other.Devices...)
}

// keepFirst keeps the devices with the lowest IDs.
func (r *keyResult) keepFirst(limit int) {
	slices.SortFunc(r.Devices, func(a, b keyHolder) int { return cmp.Compare(a.ID, b.ID) })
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
	aboutKeys, others := credentials.SplitFilter(search)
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
	if c.Endpoint != name || !c.IsKeyOf(f.whose.tenant) {
		return keyResult{}, api.Refuse(api.ErrNotFound, "endpointId %q has no pre-shared key for the LwM2M server.", name)
	}
	collector := q.newCollector(f.env)
	id := f.env.Key.Endpoint(name).Object()
	collector.take(id, &c)
	configuration, _, isConfigured, err := f.request().provisioned(id)
	if isConfigured && q.Terms == "" {
		collector.Status.CountBootstrap(&configuration.Device, configuration.Gate)
	}
	return collector.keyResult, err
}

type keyCollector struct {
	keyResult
	terms search.Search
	limit int
	env   *endpoint.Env

	counted []ids.Object
}

func (q *keyQuery) newCollector(env *endpoint.Env) *keyCollector {
	terms, _ := search.Parse(q.Terms) // findKeys has written them
	return &keyCollector{terms: terms, limit: q.Limit, env: env}
}

func (k *keyCollector) take(id ids.Object, c *endpoint.Credentials) {
	switch {
	case !k.terms.Match(&search.Device{KeyState: int(c.KeyState())}, nil, c.Changed):
	case c.Mode != "": // no rotation changes the keys of such a device
		k.Status.CountKeyPair(c.KeyState())
	case k.limit == 0:
		ring := c.Ring()
		k.Status.Count(ring)
		k.counted = append(k.counted, id)
		if k.env.AwaitsBackup(&ring) {
			k.Status.AwaitingBackup++
		}
	default:
		k.Devices = append(k.Devices, keyHolder{id, c.Endpoint})
	}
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
	if q.IsForPlain {
		return l.collectPlainBootstraps(shard)
	}
	collector := q.newCollector(l.env)
	var withBothKeys []ids.Object
	var malformed error
	err := l.state.Scan(shard, wire.ClassCredentials, wire.EndpointKey(q.After.Endpoint()), nil, false, func(key, record []byte) bool {
		id, _ := ids.ParseEndpoint(key) // every key of this class is an ID
		_, isMatched := slices.BinarySearch(l.matched, id.Object())
		if id.Object() == q.After {
			return true
		}
		var c endpoint.Credentials
		c, malformed = endpoint.ParseCredentials(record)
		if c.Tenant == l.whose.tenant && c.KeyState() != keyring.StateNone && (isMatched || l.readsAllKeys() || l.matchesUnlisted(id, c.Endpoint)) {
			collector.take(id.Object(), &c)
		}
		if r := c.Ring(); c.HasPreSharedKey() && (r.KeepsBootstrapKey || len(r.Bootstrap.Older) > 0) {
			withBothKeys = append(withBothKeys, id.Object())
		}
		return malformed == nil && (q.Limit == 0 || len(collector.Devices) < q.Limit)
	})
	result.add(collector.keyResult)
	result.keepFirst(q.Limit)
	if len(collector.terms.Words) > 0 || l.readsAllKeys() {
		l.matched = append(l.matched[:0], collector.counted...)
	}
	if err == nil && q.Limit == 0 {
		err = l.countBootstraps(shard, withBothKeys)
	}
	return errors.Join(err, malformed)
}

// countBootstraps adds the configurations of the matched devices to the status. Decoding them is slow, so it skips
// the devices that are known to have both pre-shared keys.
func (l *searcher) countBootstraps(shard ids.Shard, withBothKeys []ids.Object) error {
	matched := len(l.matched)
	l.matched = slices.DeleteFunc(l.matched, func(id ids.Object) bool {
		_, isKnown := slices.BinarySearch(withBothKeys, id)
		return isKnown
	})
	l.result.Keys.Status.WithBootstrap += int64(matched - len(l.matched))
	if len(l.matched) == 0 {
		return nil
	}
	var malformed error
	err := l.state.Scan(shard, wire.ClassProvision, nil, nil, false, func(key, record []byte) bool {
		id, _ := ids.ParseEndpoint(key) // every key of this class is an ID
		if _, isMatched := slices.BinarySearch(l.matched, id.Object()); isMatched {
			var p endpoint.Provision
			p, malformed = endpoint.ParseProvision(record)
			l.result.Keys.Status.CountBootstrap(&p.Device, p.Gate)
		}
		return malformed == nil
	})
	return errors.Join(err, malformed)
}

// matchesUnlisted reports whether a search for text matches an endpoint that has a key, but is not in the inventory yet.
func (l *searcher) matchesUnlisted(id ids.Endpoint, name string) bool {
	needsMore := slices.ContainsFunc(l.search.Words, func(w search.Word) bool { return !w.Key.IsName() })
	if needsMore || l.scope != nil || !l.search.Match(&search.Device{Name: name, Endpoint: name}, nil, l.now) {
		return false
	}
	_, isListed, err := l.state.Get(l.env.Shards.Of(id), wire.ClassRegistration, wire.EndpointKey(id), nil)
	return err == nil && !isListed
}
