package campaigns

import (
	"context"
	"errors"
	"net/url"
	"reflect"
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/service/campaigns/rollout"
)

// Selector finds the devices that a job selects and passes them to a callback, one page at a time. The
// same device may be passed more than once.
type Selector struct {
	*Store
	pageSize int
	found    func(devices []ids.Object) error // receives each page; an error ends the search
	// spared, if it is set, receives the devices that a filter leaves out because an exclusion may cover them.
	spared func(devices []ids.Object) error
}

// NewSelector returns a Selector that calls found for each page of at most pageSize devices.
func (s *Store) NewSelector(pageSize int, found func(devices []ids.Object) error) Selector {
	return Selector{Store: s, pageSize: pageSize, found: found}
}

// Run finds the devices of a selection, which names a group, a search filter, an earlier job or a list
// of IDs. It passes the devices to the selector's callback.
func (s Selector) Run(ctx context.Context, what *platform.BulkSelection) error {
	switch {
	case what.Group != 0:
		top, err := s.ReadGroup(ctx, what.Group)
		if err != nil {
			return err
		}
		return s.Members(ctx, &top, map[ids.Object]bool{})
	case what.Filter != "":
		return s.filter(ctx, what)
	case what.FailedParent != 0:
		return s.EarlierJob(ctx, what.FailedParent, Failed)
	case what.Replaces != 0:
		return s.EarlierJob(ctx, what.Replaces, Skipped)
	}
	for page := range slices.Chunk(what.Devices, s.pageSize) {
		if err := s.found(page); err != nil {
			return err
		}
	}
	return nil
}

// runJob is Run for the selection of a job.
func (s Selector) runJob(ctx context.Context, j *Job) error {
	if len(j.Selections) == 0 {
		return s.Run(ctx, &j.Selection)
	}
	return s.findAll(ctx, j.Selections.Of(j.Selections[0].Text, search.Act).Search().ForAction(j.Selection.IncludeUnknown))
}

// pageRetryDelay is the delay before a page is requested again because some shards did not contribute to it.
const pageRetryDelay = 200 * time.Millisecond

func (s Selector) filter(ctx context.Context, what *platform.BulkSelection) error {
	parsed, err := rollout.ParseFilter(what.Filter)
	if err != nil {
		return err
	}
	parsed.Mode = search.Act
	parsed.Bound, err = s.bindGroups(ctx, what.Filter, &parsed)
	if err != nil {
		return err
	}
	return s.findAll(ctx, parsed.ForAction(what.IncludeUnknown))
}

func (s Selector) findAll(ctx context.Context, parsed search.Search) error {
	parsed = parsed.Unsorted()
	parsed.Order = search.New // the only sort order in which devices do not move between pages
	parsed.NamesOnly = true
	if s.spared != nil && parsed.MaySpare() { // first, so that a device whose fact arrives meanwhile is in one of the results
		only := parsed
		only.OnDoubt = search.OnlyUnknown
		err := s.NewSelector(s.pageSize, s.spared).Search(ctx, s.Fleet().Find, only)
		if err != nil {
			return err
		}
	}
	return s.Search(ctx, s.Fleet().Find, parsed)
}

// bindGroups binds the group names in a filter, so that renaming a group between two pages does not change the result.
func (s Selector) bindGroups(ctx context.Context, text string, parsed *search.Search) (search.BoundGroups, error) {
	if !parsed.Needs().Has(search.Group) {
		return nil, nil
	}
	tree, err := s.Fleet().GroupTree(ctx)
	return tree.Renew(search.Selection{Text: text, Mode: search.Act}, nil).Groups, err
}

// finder returns one page of search results. It is Fleet.Find, or a variant that searches a single
// shard.
type finder func(context.Context, search.Search, api.Page) (api.Found, error)

// Search pages through the results of a device search with find, and passes each page of device IDs to
// the selector's callback. It selects by the current statuses of the devices.
func (s Selector) Search(ctx context.Context, find finder, search search.Search) error {
	search.Current = true
	for page := (api.Page{Size: s.pageSize}); ; {
		list, err := FindWithoutGaps(ctx, find, search, page)
		if err != nil {
			return err
		}
		devices, err := IDsOf(list.Devices)
		if err != nil {
			return err
		}
		if err := s.found(devices); err != nil || list.Cursor == "" {
			return err
		}
		page.Cursor = list.Cursor
	}
}

// FindWithoutGaps returns one page of search results to which every shard has contributed. If a shard
// is missing, it retries until the page is complete or ctx is done.
func FindWithoutGaps(ctx context.Context, find finder, search search.Search, page api.Page) (api.Found, error) {
	for {
		list, err := find(ctx, search, page)
		if err != nil || list.None() {
			return list, err
		}
		if !timing.Sleep(ctx, pageRetryDelay) {
			return list, ctx.Err()
		}
	}
}

// IDsOf returns the managed object IDs of the devices in a search result.
func IDsOf(found []api.FoundDevice) (devices []ids.Object, err error) {
	devices = make([]ids.Object, len(found))
	for i := range found {
		if devices[i], err = ids.ParseObject(found[i].ID); err != nil {
			return nil, err
		}
	}
	return devices, nil
}

// IsSmartGroup reports whether the managed object is a group whose members are defined by a query.
func IsSmartGroup(m *platform.ManagedObject) bool {
	return m.Has("c8y_IsDynamicGroup") || m.Type == "c8y_DynamicGroup"
}

// IsGroup reports whether the managed object is a device group, a subgroup or a smart group.
func IsGroup(m *platform.ManagedObject) bool {
	return IsSmartGroup(m) || m.Has("c8y_IsDeviceGroup") || m.Type == "c8y_DeviceGroup" || m.Type == "c8y_DeviceSubgroup"
}

// membersOf returns the inventory query for a group's members: the children of an ordinary group, or
// the devices that a smart group's query matches.
func membersOf(group *platform.ManagedObject) (filter.Selection, error) {
	if !IsSmartGroup(group) {
		return filter.Language{Groups: true}.Selection(url.Values{"query": {"bygroupid(" + group.ID.String() + ")"}})
	}
	const member = "c8y_DeviceQueryString"
	query, err := group.Fragments.Text(member)
	if err != nil || !group.Has(member) {
		return filter.Selection{}, api.Refuse(api.ErrUnprocessable, "Cannot select the devices of the smart group %s because it has no valid %s field.", group.ID, member)
	}
	s, err := filter.Language{Groups: true}.Selection(url.Values{"q": {query}, "fragmentType": {"c8y_IsDevice"}})
	s.Query = s.Query.Unordered()
	return s, err
}

// ReadGroup returns the managed object of a device group. It returns api.ErrUnprocessable if the
// object does not exist or is not a group.
func (s *Store) ReadGroup(ctx context.Context, id ids.Object) (platform.ManagedObject, error) {
	m, err := s.Fleet().Object(ctx, id)
	if errors.Is(err, api.ErrNotFound) || err == nil && !IsGroup(&m) {
		err = api.Refuse(api.ErrUnprocessable, "groupId %s is not the ID of an existing device group.", id)
	}
	return m, err
}

// Members passes the devices of a group and of all its subgroups to the selector's callback. visited
// records the groups that have been handled, so that each group is handled once.
func (s Selector) Members(ctx context.Context, group *platform.ManagedObject, visited map[ids.Object]bool) error {
	visited[group.ID] = true
	members, err := membersOf(group)
	if err != nil {
		return err
	}
	for page := (api.Page{Size: s.pageSize}); ; {
		list, err := s.Fleet().Objects(ctx, members, page)
		if err != nil {
			return err
		}
		var devices []ids.Object
		for i := range list.Items {
			switch m := &list.Items[i]; {
			case m.ID == s.Env.Key.Connector(s.Tenant):
			case m.Has("c8y_IsDevice"):
				devices = append(devices, m.ID)
			case IsGroup(m) && !visited[m.ID]:
				if err := s.Members(ctx, m, visited); err != nil {
					return err
				}
			}
		}
		if err := s.found(devices); err != nil || list.Cursor == "" {
			return err
		}
		page.Cursor = list.Cursor
	}
}

// EarlierJob selects devices by their result in a previous job, for example to retry the failed ones. It
// passes the devices whose state in job id equals the argument in to the selector's callback. If that job is
// being stopped, EarlierJob first waits for the stop to finish.
func (s Selector) EarlierJob(ctx context.Context, id int64, in State) error {
	parent, err := s.ReadJob(s.State, id)
	if err != nil {
		return err
	}
	for parent.Step() == Stopping {
		if !timing.Sleep(ctx, pageRetryDelay) {
			return ctx.Err()
		}
		parent, err = s.ReadJob(s.State, id)
		if err != nil {
			return err
		}
	}
	states := []State{in}
	if in == Failed && parent.Stop == SelectionFailed { // a restore from a backup has stopped the parent
		states = append(states, Skipped)
	}
	for after := ids.Object(0); ; {
		devices, err := s.o.Targets(ctx, s.Tenant, parent, after, s.pageSize, states)
		if err != nil || len(devices) == 0 {
			return err
		}
		after = devices[len(devices)-1]
		if err := s.found(devices); err != nil {
			return err
		}
	}
}

// sampleSize is the number of devices against which the operation of a new job is validated.
const sampleSize = 20

// CheckOperation validates the operation template of a new job against the first few devices that the
// callback find selects. A typing mistake thus causes one rejected request instead of a failure on every
// device. CheckOperation returns an error if the devices cannot be looked up, or if none of them would accept
// the operation.
//
// On success, it returns the template with its firmware package resolved, so that the package is looked up
// only once for all devices.
func (s *Store) CheckOperation(ctx context.Context, prototype []byte, find func(sample Selector) error) ([]byte, error) {
	n, err := platform.ParsePrototype(prototype)
	if err == nil {
		if err = command.CheckNotBlanked(n.Text, s.Env.ModelOf(s.Tenant)); err != nil {
			err = api.Refuse(api.ErrUnprocessable, "%v", err)
		}
	}
	if err == nil {
		err = api.CheckWake(&n)
	}
	if err != nil {
		return nil, err
	}
	complete := n
	taken := errors.New("a device takes it")
	err = find(s.NewSelector(sampleSize, func(devices []ids.Object) (refusal error) {
		for _, n.Device = range devices {
			complete, refusal = s.Fleet().CheckOperation(ctx, n)
			if refusal == nil {
				return taken
			}
		}
		return refusal
	}))
	if err != nil && !errors.Is(err, taken) {
		return nil, err
	}
	if reflect.DeepEqual(complete, n) {
		return prototype, nil
	}
	members, err := platform.ParseFragments(complete.Append(nil))
	return members.Without("deviceId").Append(nil), err
}

// CheckIDs returns api.ErrUnprocessable if any of the device IDs does not exist in the tenant's
// inventory.
func (s *Store) CheckIDs(ctx context.Context, devices []ids.Object) error {
	ctx, state := listing.ShareRequest(ctx, s.State)
	return listing.ReadAll(ctx, state, devices, func(id ids.Object) error {
		_, err := s.Fleet().Object(ctx, id)
		if errors.Is(err, api.ErrNotFound) {
			err = api.RefuseField(api.ErrUnprocessable, "deviceIds", "the device %s does not exist.", id)
		}
		return err
	})
}
