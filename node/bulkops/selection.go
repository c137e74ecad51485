package bulkops

import (
	"context"
	"errors"
	"net/url"
	"reflect"
	"slices"
	"time"

	"dormouse/codec/filter"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/words"
	"dormouse/internal/timing"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/campaign"
)

// selector finds the devices of a selection, a page at a time. A device may come twice.
type selector struct {
	*Service
	pageSize int
	found    func(devices []ids.Object) error // its error ends the search
}

func (s selector) run(ctx context.Context, what *platform.BulkSelection) error {
	switch {
	case what.Group != 0:
		return s.group(ctx, what.Group)
	case what.Filter != "":
		return s.filter(ctx, what.Filter)
	case what.FailedParent != 0:
		return s.earlierJob(ctx, what.FailedParent, failed)
	case what.Replaces != 0:
		return s.earlierJob(ctx, what.Replaces, skipped)
	}
	for page := range slices.Chunk(what.Devices, s.pageSize) {
		if err := s.found(page); err != nil {
			return err
		}
	}
	return nil
}

// askAgain is the pause before a page is asked for again that lacked some shards.
const askAgain = 200 * time.Millisecond

func (s selector) filter(ctx context.Context, text string) error {
	search, err := campaign.ParseFilter(text)
	if err != nil {
		return err
	}
	search.Order = words.New // the one order in which no device moves
	search.NamesOnly = true
	return s.search(ctx, s.fleet().Find, search)
}

// finder is Fleet.Find, for all shards or for one.
type finder func(context.Context, words.Search, backend.Page) (backend.Found, error)

func (s selector) search(ctx context.Context, find finder, search words.Search) error {
	for page := (backend.Page{Size: s.pageSize}); ; {
		list, err := findWithoutGaps(ctx, find, search, page)
		if err != nil {
			return err
		}
		devices, err := idsOf(list.Devices)
		if err != nil {
			return err
		}
		if err := s.found(devices); err != nil || list.Cursor == "" {
			return err
		}
		page.Cursor = list.Cursor
	}
}

// findWithoutGaps asks for a page until no shard is missing from it.
func findWithoutGaps(ctx context.Context, find finder, search words.Search, page backend.Page) (backend.Found, error) {
	for {
		list, err := find(ctx, search, page)
		if err != nil || list.None() {
			return list, err
		}
		if !timing.Sleep(ctx, askAgain) {
			return list, ctx.Err()
		}
	}
}

func idsOf(found []backend.FoundDevice) (devices []ids.Object, err error) {
	devices = make([]ids.Object, len(found))
	for i := range found {
		if devices[i], err = ids.ParseObject(found[i].ID); err != nil {
			return nil, err
		}
	}
	return devices, nil
}

func isSmartGroup(m *platform.ManagedObject) bool {
	return m.Has("c8y_IsDynamicGroup") || m.Type == "c8y_DynamicGroup"
}

func isGroup(m *platform.ManagedObject) bool {
	return isSmartGroup(m) || m.Has("c8y_IsDeviceGroup") || m.Type == "c8y_DeviceGroup" || m.Type == "c8y_DeviceSubgroup"
}

// membersOf selects what is in a group: its children, or the devices that its query finds.
func membersOf(group *platform.ManagedObject) (filter.Selection, error) {
	if !isSmartGroup(group) {
		return filter.Language{Groups: true}.Selection(url.Values{"query": {"bygroupid(" + group.ID.String() + ")"}})
	}
	const member = "c8y_DeviceQueryString"
	query, err := group.Fragments.Text(member)
	if err != nil || !group.Has(member) {
		return filter.Selection{}, backend.Refuse(backend.ErrUnprocessable, "The smart group %s has no %s.", group.ID, member)
	}
	s, err := filter.Language{Groups: true}.Selection(url.Values{"q": {query}, "fragmentType": {"c8y_IsDevice"}})
	s.Query = s.Query.Unordered()
	return s, err
}

// group finds the devices of a group and of the groups in it.
func (s selector) group(ctx context.Context, id ids.Object) error {
	top, err := s.readGroup(ctx, id)
	if err != nil {
		return err
	}
	return s.members(ctx, &top, map[ids.Object]bool{})
}

func (s *Service) readGroup(ctx context.Context, id ids.Object) (platform.ManagedObject, error) {
	m, err := s.fleet().Object(ctx, id)
	if errors.Is(err, backend.ErrNotFound) || err == nil && !isGroup(&m) {
		err = backend.Refuse(backend.ErrUnprocessable, "groupId %s is no group.", id)
	}
	return m, err
}

func (s selector) members(ctx context.Context, group *platform.ManagedObject, visited map[ids.Object]bool) error {
	visited[group.ID] = true
	members, err := membersOf(group)
	if err != nil {
		return err
	}
	for page := (backend.Page{Size: s.pageSize}); ; {
		list, err := s.fleet().Objects(ctx, members, page)
		if err != nil {
			return err
		}
		var devices []ids.Object
		for i := range list.Items {
			switch m := &list.Items[i]; {
			case m.ID == s.env.Key.Connector(s.tenant):
			case m.Has("c8y_IsDevice"):
				devices = append(devices, m.ID)
			case isGroup(m) && !visited[m.ID]:
				if err := s.members(ctx, m, visited); err != nil {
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

// earlierJob finds the devices that are in a state in another job. It waits while that one is
// being stopped.
func (s selector) earlierJob(ctx context.Context, id int64, in state) error {
	parent, err := s.readJob(s.o.State, id)
	for ; err == nil && parent.step() == stopping; parent, err = s.readJob(s.o.State, id) {
		if !timing.Sleep(ctx, askAgain) {
			return ctx.Err()
		}
	}
	if err != nil {
		return err
	}
	states := []state{in}
	if in == failed && parent.Stop == selectionFailed { // a restore has stopped it
		states = append(states, skipped)
	}
	for after := ids.Object(0); ; {
		list, err := s.targets(ctx, parent, after, s.pageSize, states)
		if err != nil || len(list) == 0 {
			return err
		}
		devices := make([]ids.Object, len(list))
		for i, t := range list {
			devices[i], after = t.Device, t.Device
		}
		if err := s.found(devices); err != nil {
			return err
		}
	}
}

// sampleSize is how many devices a new job is checked against.
const sampleSize = 20

// checkOperation refuses a selection that cannot be looked up, and an operation that none of the
// first devices would take. So a typing error is one refusal, and not a failure for each device.
// It returns the prototype with its firmware package looked up, once for all devices.
func (s *Service) checkOperation(ctx context.Context, prototype []byte, find func(sample selector) error) ([]byte, error) {
	n, err := platform.ParsePrototype(prototype)
	if err == nil {
		err = s.checkNotBlanked(n)
	}
	if err != nil {
		return nil, err
	}
	complete, taken := n, errors.New("a device takes it")
	err = find(selector{s, sampleSize, func(devices []ids.Object) (refusal error) {
		for _, n.Device = range devices {
			if complete, refusal = s.fleet().CheckOperation(ctx, n); refusal == nil {
				return taken
			}
		}
		return refusal
	}})
	if err != nil && !errors.Is(err, taken) {
		return nil, err
	}
	if reflect.DeepEqual(complete, n) {
		return prototype, nil
	}
	members, err := platform.ParseFragments(complete.Append(nil))
	return members.Without("deviceId").Append(nil), err
}

// checkIDs refuses an ID that names nothing.
func (s *Service) checkIDs(ctx context.Context, devices []ids.Object) error {
	return inParallel(devices, callsAtOnce, func(_ int, id ids.Object) error {
		_, err := s.fleet().Object(ctx, id)
		if errors.Is(err, backend.ErrNotFound) {
			err = backend.Refuse(backend.ErrUnprocessable, "deviceIds: there is no device %s.", id)
		}
		return err
	})
}
