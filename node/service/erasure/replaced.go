package erasure

import (
	"context"
	"fmt"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// The devices that a device has replaced have served the same place, so they hold the same customer's data.

// planReplaced adds the erasure of the devices that d has replaced to a plan, if the request includes them.
func (s *Service) planReplaced(ctx context.Context, p *Plan, d *device, request api.ErasureRequest) error {
	line, err := s.replacedBy(d)
	if err != nil || len(line) == 0 {
		return err
	}
	var names, withData []string
	for _, old := range line {
		names = append(names, old.Endpoint)
		if request.SpareReplaced {
			continue
		}
		one, err := s.planStep(ctx, deviceArgs{Device: old.ID, Endpoint: old.Endpoint}, request, describeReplaced)
		switch {
		case err != nil:
			return err
		case request.IncludeReplaced:
			p.add(&one)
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
		p.Result.Replaced = names
	case request.SpareReplaced:
		p.Summary = fmt.Sprintf("%q has replaced %s, whose data stays.", d.name, strings.Join(names, " and "))
	default:
		p.Summary = fmt.Sprintf("%q has replaced %s, for which nothing from before that time is stored here. An archive keeps its "+
			"older readings, unless you include the replaced devices.", d.name, strings.Join(names, " and "))
	}
	return nil
}

// replacedBy returns the devices that have served in the place of d, the most recent first. It includes those that the
// tenant no longer has, as far as their names are known, because an archive may still have their readings.
func (s *Service) replacedBy(d *device) (line search.Predecessors, err error) {
	successor := d.id
	candidates := d.predecessors()
	for len(candidates) > 0 && len(line) < search.MaxPredecessors {
		next := candidates[0]
		candidates = candidates[1:]
		old, err := s.readDevice(next.ID)
		switch {
		case err != nil:
			return nil, err
		case old != nil && old.replacement.Next.Device == successor:
			line = append(line, search.Predecessor{ID: old.id, Endpoint: old.name})
			if len(candidates) == 0 {
				candidates = old.predecessors()
			}
		case old == nil && next.Endpoint != "": // if old is not nil, an unrelated device has taken the name
			line = append(line, next)
		}
		successor = next.ID
	}
	return line, nil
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
