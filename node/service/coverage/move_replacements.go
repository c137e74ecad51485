package coverage

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
)

// maxNamedExchanges is the number of replacements whose times a plan shows.
const maxNamedExchanges = 20

// Exchange is a replacement that a device takes part in.
type Exchange struct {
	Endpoint       string     // of that device
	Other          ids.Object // the other device, which may have left the tenant
	Old, Successor string     // the endpoint names; that of a device which has left the tenant is empty
	At             time.Time
}

func (e Exchange) String() string {
	at := e.At.Format(time.RFC3339Nano)
	switch {
	case e.Old == "":
		return fmt.Sprintf("%s replaced a device at %s", e.Successor, at)
	case e.Successor == "":
		return fmt.Sprintf("%s was replaced at %s", e.Old, at)
	}
	return fmt.Sprintf("%s replaced %s at %s", e.Successor, e.Old, at)
}

// planEndOfReplacements returns the effect of moving devices that take part in replacements. The effect is implied unless both
// devices of a replacement end up in the new tenant, because only then does that tenant count a place twice.
func (s *Service) planEndOfReplacements(from, to string, devices []ids.Object) (plan api.Plan, err error) {
	moving := api.NewDeviceSet(slices.Clone(devices))
	var names, texts []string
	isReunited := false
	for _, id := range devices {
		exchanges, err := s.Fleet(from).Exchanges(id)
		if err != nil {
			return plan, err
		}
		for _, e := range exchanges {
			owner, err := s.Fleet(to).TenantOfDevice(e.Other)
			if err != nil && !errors.Is(err, api.ErrNotFound) {
				return plan, err
			}
			isReunited = isReunited || moving.Has(e.Other) || err == nil && owner == to
			names = append(names, e.Endpoint)
			texts = append(texts, e.String())
		}
	}
	if len(texts) == 0 {
		return plan, nil
	}
	texts = slices.Compact(slices.Sorted(slices.Values(texts)))
	count := len(texts)
	if count > maxNamedExchanges {
		texts = append(texts[:maxNamedExchanges], "and more")
	}
	message := fmt.Sprintf("This ends %s (%s). In the new tenant, all readings of each device count as consumption, and an erasure "+
		"does not reach its predecessors. If both devices end up there, record the replacement again with that time.",
		human.Count(count, "replacement"), strings.Join(texts, "; "))
	plan.Effects = []platform.Effect{{Code: replacement.EndReplacement, Message: message, Devices: slices.Compact(names)}}
	if !isReunited {
		plan.Implied = []string{replacement.EndReplacement}
	}
	return plan, nil
}
