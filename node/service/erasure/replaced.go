package erasure

import (
	"context"
	"fmt"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// The devices that a device has replaced have served the same place, so they hold the same customer's data.

// Selection describes the devices that are erased together. The zero value stands for a single device.
type Selection struct {
	// Has reports whether one of the tenant's devices is selected, and thus has a plan of its own.
	Has func(ids.Object) bool
	// Excludes reports whether the user has ruled out one of the tenant's devices.
	Excludes func(ids.Object) (bool, error)
}

// isExcluded reports whether the tenant still has a replaced device, and the selection rules it out.
func (s *Service) isExcluded(id ids.Object, among Selection) (bool, error) {
	if among.Excludes == nil {
		return false, nil
	}
	d, err := s.readDevice(id)
	if err != nil || d == nil {
		return false, err
	}
	return among.Excludes(id)
}

// planReplaced adds the erasure of the devices that d has replaced to a plan, if the request includes them.
func (s *Service) planReplaced(ctx context.Context, p *Plan, d *device, request api.ErasureRequest, among Selection) error {
	line, namesakes, err := s.replacedBy(d, among)
	if err != nil {
		return err
	}
	for _, other := range namesakes {
		if !request.SpareReplaced {
			p.Notices = append(p.Notices, other.describeAsNamesake())
		}
	}
	if len(line) == 0 {
		return nil
	}
	var names, erased, withData []string
	for _, old := range line {
		names = append(names, old.Endpoint)
		if request.SpareReplaced {
			continue
		}
		isExcluded, err := s.isExcluded(old.ID, among)
		if err != nil {
			return err
		}
		if isExcluded && request.IncludeReplaced {
			p.Notices = append(p.Notices, fmt.Sprintf("The replaced device %q keeps its data, because the filter excludes it.", old.Endpoint))
			continue
		}
		one, err := s.planPredecessor(ctx, old, request)
		switch {
		case err != nil:
			return err
		case request.IncludeReplaced && one.isOnlyForArchives:
			p.add(&one)
			p.Notices = append(p.Notices, fmt.Sprintf("The replaced device %q has left this tenant, and keeps its data where it is now. "+
				"Only this tenant's part of archives loses its older readings.", old.Endpoint))
		case request.IncludeReplaced:
			p.add(&one)
			erased = append(erased, old.Endpoint)
		case one.erased != api.ErasureCounts{}:
			withData = append(withData, old.Endpoint)
		}
	}
	switch {
	case len(withData) > 0:
		return api.RefuseField(api.ErrUnprocessable, "includeReplaced", "%q has replaced %s, whose data from before that time would "+
			"stay readable. Decide whether to erase that data too (--include-replaced, or includeReplaced in the API) or to keep it "+
			"(--spare-replaced, or spareReplaced).", d.name, strings.Join(withData, " and "))
	case request.IncludeReplaced:
		p.Result.Replaced = erased
	case request.SpareReplaced:
		p.Summary = fmt.Sprintf("%q has replaced %s, whose data stays.", d.name, strings.Join(names, " and "))
	default:
		p.Summary = fmt.Sprintf("%q has replaced %s, for which nothing from before that time is stored here. An archive keeps its "+
			"older readings, unless you include the replaced devices.", d.name, strings.Join(names, " and "))
	}
	return nil
}

// planPredecessor plans the erasure of a replaced device, which the tenant may no longer have.
func (s *Service) planPredecessor(ctx context.Context, old search.Predecessor, request api.ErasureRequest) (step, error) {
	one, err := s.planStep(ctx, deviceArgs{Device: old.ID, Endpoint: old.Endpoint}, request, describeReplaced)
	if err != nil || one.erased != (api.ErasureCounts{}) {
		return one, err
	}
	one.isOnlyForArchives, err = s.isInOtherTenant(old.ID)
	if one.isOnlyForArchives && one.description != "" {
		one.description = fmt.Sprintf("This erases for good the older readings of %q in this tenant's part of archives.", old.Endpoint)
	}
	return one, err
}

// describeAsNamesake returns the warning about a device that has taken the name of a replaced one.
func (d *device) describeAsNamesake() string {
	return fmt.Sprintf("The name %q of a replaced device now belongs to another device, which this erasure spares. An archive keeps the "+
		"readings of the replaced device under that name. To remove them, erase %[1]q up to %s, when it was added again.",
		d.name, d.created.UTC().Format(time.RFC3339))
}

// replacedBy returns the devices that have served in the place of d, the most recent first. It includes those that the
// tenant no longer has, as far as their names are known, because an archive may still have their readings. The namesakes
// are unrelated devices that have since taken one of those names. If a replaced device is itself selected, the
// result omits it and the devices before it, because that device's own plan covers them.
func (s *Service) replacedBy(d *device, among Selection) (line search.Predecessors, namesakes []*device, err error) {
	successor := d.id
	candidates := d.predecessors()
	for len(candidates) > 0 && len(line) < search.MaxPredecessors {
		next := candidates[0]
		candidates = candidates[1:]
		old, err := s.readDevice(next.ID)
		switch {
		case err != nil:
			return nil, nil, err
		case old != nil && old.replacement.Next.Device == successor:
			if among.Has != nil && among.Has(old.id) {
				return line, namesakes, nil
			}
			line = append(line, search.Predecessor{ID: old.id, Endpoint: old.name})
			if len(candidates) == 0 {
				candidates = old.predecessors()
			}
		case old != nil:
			namesakes = append(namesakes, old)
		case next.Endpoint != "":
			line = append(line, next)
		}
		successor = next.ID
	}
	return line, namesakes, nil
}

// predecessors returns the device's line. For a replacement by an earlier release, only the ID of the first is known.
func (d *device) predecessors() search.Predecessors {
	previous := d.replacement.Previous
	if len(previous.Line) == 0 && previous.Device != 0 {
		return search.Predecessors{{ID: previous.Device}}
	}
	return previous.Line
}

func describeReplaced(name, until string, n api.ErasureCounts) string {
	return fmt.Sprintf("This erases for good what the replaced device %q has reported and done before %s: %s, and its timeline.", name, until, n)
}
