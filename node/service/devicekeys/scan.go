package devicekeys

import (
	"errors"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/node/service/inventory"
	"dormouse/node/service/searchindex"
)

// Scan runs a Query for the devices that a search has matched in one shard, on the node that leads that shard.
type Scan struct {
	Reader   inventory.Reader
	Query    *Query
	Search   *search.Search
	IsScoped bool // the user is limited to device groups
	Now      time.Time

	Matched []ids.Object // in ascending order
	Listed  int          // the number of devices that the search has examined
}

// ReadsAllKeys reports whether the query needs no matches. It then also finds the keys of devices that have never registered.
func (s *Scan) ReadsAllKeys() bool {
	return !s.Query.IsForPlain && len(s.Search.Words) == 0 && !s.IsScoped
}

// Run returns the result for the shard, and the kinds of records that it depends on.
func (s *Scan) Run(shard ids.Shard, backupBegan time.Time) (Result, searchindex.Inputs, error) {
	k := s.Query.newCollector(backupBegan)
	err := s.scanKeys(shard, k)
	return k.Result, k.inputs, err
}

// scanKeys passes the selected devices of a shard to a collector.
func (s *Scan) scanKeys(shard ids.Shard, k *keyCollector) error {
	if s.Query.IsForPlain {
		return s.scanKeyRecords(shard, wire.ClassProvision, k, s.collectPlainBootstrap)
	}
	err := s.scanKeyRecords(shard, wire.ClassCredentials, k, s.collectServerKey)
	if err != nil {
		return err
	}
	return s.scanKeyRecords(shard, wire.ClassProvision, k, s.collectConfiguration)
}

// scanKeyRecords visits the records of a class whose devices may belong to the page.
func (s *Scan) scanKeyRecords(shard ids.Shard, class wire.Class, k *keyCollector, visit func(*keyCollector, ids.Endpoint, []byte) error) error {
	if s.NeedsInventory() && len(s.Matched)*recordsPerLookup <= s.Listed {
		return s.lookUpKeyRecords(shard, class, k, visit)
	}
	after := s.Query.After
	var failed error
	err := s.Reader.State.Scan(shard, class, wire.EndpointKey(after.Endpoint()), nil, false, func(key, record []byte) bool {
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
func (s *Scan) lookUpKeyRecords(shard ids.Shard, class wire.Class, k *keyCollector, visit func(*keyCollector, ids.Endpoint, []byte) error) error {
	for _, id := range s.Matched {
		if id <= s.Query.After || k.isFullBefore(id) {
			continue
		}
		record, found, err := s.Reader.Get(shard, class, wire.EndpointKey(id.Endpoint()))
		if found {
			err = visit(k, id.Endpoint(), record)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// NeedsInventory reports whether the search can match only devices that are in the inventory.
func (s *Scan) NeedsInventory() bool {
	return s.IsScoped || slices.ContainsFunc(s.Search.Words, func(w search.Word) bool { return !w.Key.IsName() })
}

func (s *Scan) isMatched(id ids.Endpoint) bool {
	_, isMatched := slices.BinarySearch(s.Matched, id.Object())
	return isMatched
}

// collectServerKey takes a device if its credentials hold a pre-shared key.
func (s *Scan) collectServerKey(k *keyCollector, id ids.Endpoint, record []byte) error {
	c, err := endpoint.ParseCredentials(record)
	if err != nil || c.Tenant != s.Reader.Tenant || !c.HasPreSharedKey() {
		return err
	}
	isSelected := s.isMatched(id) || s.ReadsAllKeys()
	if !isSelected {
		isSelected, err = s.matchesUnlisted(k, id, c.Endpoint)
	}
	if isSelected {
		k.take(Holder{id.Object(), c.Endpoint}, endpoint.KeyStatusOf(c, nil), c.Changed)
	}
	return err
}

// collectConfiguration takes a device if its only pre-shared key is its bootstrap key. It also adds the configuration of
// each selected device to the status.
func (s *Scan) collectConfiguration(k *keyCollector, id ids.Endpoint, record []byte) error {
	if !s.isMatched(id) && !s.ReadsAllKeys() {
		return nil
	}
	p, err := endpoint.ParseProvision(record)
	if err == nil && p.Device.HasOnlyBootstrapKey() {
		err = s.collectBootstrapKey(k, id, &p)
	}
	isSelected := k.counted[id.Object()] || s.isMatched(id) && len(k.terms.Words) == 0
	if isSelected && k.limit == 0 {
		k.Status.CountBootstrap(&p.Device, p.Gate)
	}
	return err
}

func (s *Scan) collectBootstrapKey(k *keyCollector, id ids.Endpoint, p *endpoint.Provision) error {
	k.inputs |= searchindex.ObjectRecords
	_, isOwn, err := s.Reader.Device(id)
	if !isOwn {
		return err
	}
	keys, err := endpoint.ReadKeyStatus(s.Reader.State, s.Reader.Env.Shards.Of(id), id)
	k.take(Holder{id.Object(), p.Device.Endpoint}, keys, p.Changed)
	return err
}

// matchesUnlisted reports whether a search for text matches an endpoint that has a key, but is not in the inventory yet.
func (s *Scan) matchesUnlisted(k *keyCollector, id ids.Endpoint, name string) (bool, error) {
	if s.NeedsInventory() || !s.Search.Match(&search.Device{Name: name, Endpoint: name}, nil, s.Now) {
		return false, nil
	}
	k.inputs |= searchindex.ObjectRecords
	_, isListed, err := s.Reader.State.Get(s.Reader.Env.Shards.Of(id), wire.ClassRegistration, wire.EndpointKey(id), nil)
	return err == nil && !isListed, err
}

// collectPlainBootstrap takes a matched device if a plain bootstrap would expose its secrets.
func (s *Scan) collectPlainBootstrap(k *keyCollector, id ids.Endpoint, record []byte) error {
	if !s.isMatched(id) {
		return nil
	}
	p, err := endpoint.ParseProvision(record)
	switch {
	case err != nil || !keyring.ExposesSecrets(&p.Device):
	case k.limit == 0:
		k.Status.PlainBootstrap++
	default:
		k.Devices = append(k.Devices, Holder{id.Object(), p.Device.Endpoint})
	}
	return err
}
