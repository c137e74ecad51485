package devicetypes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"dormouse/internal/domain/devicetype"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// ReportStopped is a callback for the case that the management tenant changes an inherited device type, so
// that other tenants no longer record the values of some of the object's resources. The argument stopped maps
// each affected tenant's stored name to the names of those resources. If the callback returns an error, it is
// called again later.
type ReportStopped func(ctx context.Context, object uint16, stopped map[string][]string) error

// ReportStoppedWith sets the function that notifies a tenant when a change to an inherited device type stops
// the recording of a resource's values. Both ReportStoppedWith and ListTenantsWith must be called before the
// first change.
func (s *Service) ReportStoppedWith(report ReportStopped) { s.reportStopped = report }

// uploadsOf returns a tenant's own current object definitions and mappings, or nil if the tenant has
// none.
func (s *Service) uploadsOf(tenant string) *devicetype.Uploads {
	s.Set(access.Stored(tenant)) // refreshes the cache
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.held(tenant).all
}

// stoppedResources holds the names of the resources that a change stops recording, by object ID and by the stored
// name of the tenant. Its JSON form is the content of the change's system.Reminder.
type stoppedResources map[uint16]map[string][]string

// defineInherited commits edits of the management tenant, whose device types other tenants inherit. It then
// notifies those tenants of the resources whose values are no longer recorded. The list of these resources is
// committed with the edits, so that [Service.ReportOverdue] can finish the work if this node does not.
func (s *Service) defineInherited(ctx context.Context, by *access.Principal, edits []system.Edit) error {
	before, after, err := s.predictUploads(edits)
	if err != nil {
		return err
	}
	stopped, err := s.findStopped(before, after)
	if err != nil {
		return err
	}
	if len(stopped) == 0 {
		_, err := s.group.Define(ctx, by, edits...)
		return err
	}
	edits = slices.Clone(edits)
	edits[0] = edits[0].WithReminder(stopped)
	revision, err := s.group.Define(ctx, by, edits...)
	s.invalidateCache()
	if err != nil {
		return err // if the change was committed all the same, so was its reminder
	}
	ctx = context.WithoutCancel(ctx) // the change is committed, so continue even if its client has disconnected
	failed := s.report(ctx, stopped)
	if failed == nil {
		failed = s.group.RemoveReminder(ctx, access.Management, revision)
	}
	if failed != nil {
		s.log.Warn("cannot notify all tenants that inherited mappings were removed", "error", failed)
	}
	return nil
}

// predictUploads returns the management tenant's object definitions and mappings as they are now, and as they
// would be after the edits.
func (s *Service) predictUploads(edits []system.Edit) (before, after *devicetype.Uploads, err error) {
	s.invalidateCache()
	s.Set(access.Stored(access.Management)) // refreshes the cache
	s.mu.Lock()
	current := *s.held(access.Management)
	s.mu.Unlock()
	d, err := definitions.After(current.definitions, edits)
	if err != nil {
		return nil, nil, err
	}
	m, err := mappings.After(current.mappings, edits)
	if err == nil {
		after, err = joined(d, m, current.secrets)
	}
	return current.all, after, err
}

// findStopped compares the management tenant's definitions and mappings from before and after a change, and
// returns the resources that the other tenants no longer record.
func (s *Service) findStopped(before, after *devicetype.Uploads) (stoppedResources, error) {
	if before == nil || s.reportStopped == nil || s.tenantNames == nil {
		return nil, nil
	}
	tenants, err := s.tenantNames()
	if err != nil || len(tenants) <= 1 { // management may be the only tenant
		return nil, err
	}
	sharedBefore := devicetype.NewSet(nil, before)
	sharedAfter := devicetype.NewSet(nil, after)
	if !losesResources(sharedBefore, sharedAfter) {
		return nil, nil
	}
	byObject := stoppedResources{}
	for _, stored := range tenants {
		if access.Named(stored) == access.Management {
			continue
		}
		old := sharedBefore
		current := sharedAfter
		if own := s.uploadsOf(access.Named(stored)); own != nil {
			old = devicetype.NewSet(own, before)
			current = devicetype.NewSet(own, after)
		}
		eachResource(old, current, func(object uint16, was, is *devicetype.Resource) {
			if !recordsLess(was, is) {
				return
			}
			if byObject[object] == nil {
				byObject[object] = map[string][]string{}
			}
			if name := fmt.Sprintf("%s (%d)", was.Name, was.ID); !slices.Contains(byObject[object][stored], name) {
				byObject[object][stored] = append(byObject[object][stored], name)
			}
		})
	}
	return byObject, nil
}

// report notifies those of the affected tenants that still exist.
func (s *Service) report(ctx context.Context, stopped stoppedResources) error {
	tenants, err := s.tenantNames()
	if err != nil {
		return err
	}
	for _, object := range slices.Sorted(maps.Keys(stopped)) {
		maps.DeleteFunc(stopped[object], func(tenant string, _ []string) bool { return !slices.Contains(tenants, tenant) })
		err = errors.Join(err, s.reportStopped(ctx, object, stopped[object]))
	}
	return err
}

// ReportOverdue notifies tenants of changes to inherited device types if the node that made a change has not
// done so, for example because it has crashed. One node of the cluster must call it regularly, and not
// concurrently. It leaves a change to the node that made it until the second call that finds the change.
func (s *Service) ReportOverdue(ctx context.Context) error {
	reminders, err := s.group.Reminders(access.Management)
	for _, r := range reminders {
		if r.Revision > s.remindedUpTo {
			s.remindedUpTo = r.Revision
			continue
		}
		var stopped stoppedResources
		failed := json.Unmarshal(r.Content, &stopped)
		if failed == nil {
			failed = s.report(ctx, stopped)
		}
		if failed == nil {
			failed = s.group.RemoveReminder(ctx, access.Management, r.Revision)
		}
		err = errors.Join(err, failed)
	}
	return err
}

// losesResources compares the device types before and after a change. It reports whether any resource has
// disappeared or has lost an output, such as its measurement or alarm. If the result is false for the
// management tenant, it is also false for all tenants that inherit from that tenant.
func losesResources(before, after *devicetype.Set) (loses bool) {
	eachResource(before, after, func(_ uint16, was, is *devicetype.Resource) { loses = loses || is == nil || recordsLess(was, is) })
	return loses
}

// eachResource compares two sets of device types, from before and after a change. It calls visit with the old
// and the new version of every resource in the old set. The new version is nil if the resource no longer
// exists.
func eachResource(before, after *devicetype.Set, visit func(object uint16, was, is *devicetype.Resource)) {
	for _, p := range before.Protocols() {
		successor := after.Protocol(p.Object.ID, p.Object.Version)
		for i := range p.Object.Resources {
			var is *devicetype.Resource
			if successor != nil {
				is = successor.Resource(p.Object.Resources[i].ID)
			}
			visit(p.Object.ID, p.Resource(p.Object.Resources[i].ID), is)
		}
	}
}

// recordsLess reports whether a resource has lost its measurement, event, alarm, decoder or automatic observation.
func recordsLess(was, is *devicetype.Resource) bool {
	before, after := outputsOf(was), outputsOf(is)
	for i := range before {
		if before[i] && !after[i] {
			return true
		}
	}
	return false
}

func outputsOf(r *devicetype.Resource) [5]bool {
	if r == nil || r.Mapping == nil {
		return [5]bool{}
	}
	m := r.Mapping
	decodes := slices.ContainsFunc(m.Actions, func(a devicetype.Action) bool { return a.Decoder != "" })
	return [...]bool{m.Measurement != nil, m.Event != nil, m.Alarm != nil, decodes, m.AutoObserve}
}
