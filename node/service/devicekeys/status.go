package devicekeys

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/credentials"
	"dormouse/node/service/groups"
	"dormouse/node/service/searchindex"
)

// Query makes a search read the keys of the matching devices. Unlike the roster, these records are never stale.
type Query struct {
	Terms string     `json:"terms,omitempty"` // the filter's terms about keys
	After ids.Object `json:"after,omitempty"`
	Limit int        `json:"limit,omitempty"` // how many devices to list; with 0, all are counted instead

	// IsForPlain selects the devices whose plain bootstrap has secrets, whatever their credentials. It excludes Terms.
	IsForPlain bool `json:"isForPlain,omitempty"`
}

// Result is the result of a Query.
type Result struct {
	Status  credentials.RotationStatus `json:"status"`
	Devices []Holder                   `json:"devices,omitempty"`
}

// Holder names a device that has a key.
type Holder struct {
	ID       ids.Object `json:"id"`
	Endpoint string     `json:"endpoint"`
}

func compareKeyHolders(a, b Holder) int { return cmp.Compare(a.ID, b.ID) }

// Add includes the result of other shards.
func (r *Result) Add(other Result) {
	r.Status.Add(other.Status)
	r.Devices = append(r.Devices, other.Devices...)
}

// KeepFirst keeps the devices with the lowest IDs.
func (r *Result) KeepFirst(limit int) {
	slices.SortFunc(r.Devices, compareKeyHolders)
	r.Devices = r.Devices[:min(limit, len(r.Devices))]
}

// KeyStatus implements credentials.RotationService.
func (s *Service) KeyStatus(ctx context.Context, selection credentials.RotationSelection) (credentials.RotationStatus, error) {
	found, err := s.findKeys(ctx, selection, Query{})
	return found.Status, err
}

// findKeys runs a query for a selection. It fails rather than leave out a shard.
func (s *Service) findKeys(ctx context.Context, selection credentials.RotationSelection, q Query) (Result, error) {
	if selection.Endpoint != "" && q.IsForPlain {
		return s.findPlainBootstrapOf(selection.Endpoint)
	}
	if selection.Endpoint != "" {
		return s.findKeyOf(selection.Endpoint, &q)
	}
	search, err := groups.ParseSelection("Correct the filter first: ", selection.Filter)
	if err != nil {
		return Result{}, err
	}
	aboutKeys, others := credentials.SplitFilter(search.ForAction(selection.IncludeUnknown))
	others.Current = q.After == 0
	if q.IsForPlain {
		others.Words = search.Words
	}
	q.Terms += " " + aboutKeys.String()
	all, err := s.inventory().SearchKeys(ctx, others, &q)
	all.KeepFirst(q.Limit)
	return all, err
}

func (s *Service) findKeyOf(name string, q *Query) (Result, error) {
	id := s.env.Key.Endpoint(name).Object()
	c, _, err := s.read().Credentials(id.Endpoint())
	if err != nil {
		return Result{}, err
	}
	configuration, _, isConfigured, err := s.read().Configuration(id) // it finds only the tenant's devices
	if err != nil {
		return Result{}, err
	}
	keys := endpoint.KeyStatusOf(c, &configuration)
	isOwn := c.Endpoint == name && c.Tenant == s.tenant || configuration.Device.Endpoint == name
	if !isOwn || !keys.HasKey {
		return Result{}, api.Refuse(api.ErrNotFound, "%s %q has no pre-shared key.", platform.Field("endpointId"), name)
	}
	collector := q.newCollector(LastBackupBegan(s.env))
	collector.take(Holder{id, name}, keys, c.Changed)
	if isConfigured && q.Terms == "" {
		collector.Status.CountBootstrap(&configuration.Device, configuration.Gate)
	}
	return collector.Result, nil
}

type keyCollector struct {
	Result
	terms search.Search
	limit int

	backupBegan time.Time
	counted     map[ids.Object]bool
	inputs      searchindex.Inputs // the kinds of records that were read
}

func (q *Query) newCollector(backupBegan time.Time) *keyCollector {
	terms, _ := search.Parse(q.Terms) // findKeys has written them
	return &keyCollector{terms: terms, limit: q.Limit, backupBegan: backupBegan, counted: map[ids.Object]bool{}, inputs: searchindex.KeyRecords}
}

func (k *keyCollector) take(device Holder, keys endpoint.KeyStatus, changed time.Time) {
	switch {
	case !k.terms.Match(&search.Device{KeyState: int(keys.State())}, nil, changed):
	case k.limit == 0:
		k.Status.Count(device.Endpoint, keys.Ring)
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

// LastBackupBegan returns when the last successful backup began, or the zero time.
func LastBackupBegan(env *endpoint.Env) time.Time {
	if env.LastBackupBegan == nil {
		return time.Time{}
	}
	return env.LastBackupBegan()
}
