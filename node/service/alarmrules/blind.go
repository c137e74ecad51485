package alarmrules

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/decoder"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// blindTime is how long [Service.Blind] may take to fill one page of devices for which an alarm rule cannot
// be evaluated. After that time, it returns a shorter page with a cursor.
const blindTime = 5 * time.Second

type blindArgs struct {
	shardScope
	Rule  ruleRecord   `json:"rule"`
	From  ids.Endpoint `json:"from"`
	Limit int          `json:"limit"`
}

var blindMethod = owner.New("findBlindDevices", owner.Again, (*Service).findBlind)

// Blind returns one page of the devices for which the named alarm rule cannot be evaluated. It searches
// the shards one after another.
func (s *Service) Blind(ctx context.Context, name string, p api.Page) (list api.List[BlindDevice], err error) {
	b, stored, err := s.find(name)
	if err != nil || b.set.Rule(name) == nil {
		return list, err
	}
	a := blindArgs{Rule: stored.Record}
	skip := int(min(p.Skip, math.MaxInt32/2))
	if p.Cursor != "" {
		if _, err := fmt.Sscanf(p.Cursor, "%d.%d", &a.In, &a.From); err != nil {
			return list, api.Refuse(api.ErrBadRequest, "The cursor is not valid for this list.")
		}
		skip = 0
	}
	if p.Total {
		r, _ := s.Get(ctx, name) // a rule that was removed in the meantime yields a total of 0
		list.Total = int64(r.Status.Blind)
	}
	possible, err := s.candidatesOf(ctx, &stored.Record)
	if err != nil {
		return list, err
	}
	for began := time.Now(); s.door.Exists(a.In); {
		if skip == 0 && time.Since(began) > blindTime {
			list.Cursor = fmt.Sprintf("%d.%d", a.In, a.From)
			break
		}
		scope, isNeeded := possible.in(a.In)
		if !isNeeded {
			a.In++
			a.From = 0
			continue
		}
		a.shardScope = scope
		a.Limit = min(skip+p.Size+1-len(list.Items), MaxListed)
		found, err := blindMethod.Call(ctx, s, a)
		if err != nil {
			return list, err
		}
		list.Items = append(list.Items, found[min(skip, len(found)):]...)
		skip = max(0, skip-len(found))
		if len(list.Items) > p.Size {
			list.Items, list.Cursor = list.Items[:p.Size], fmt.Sprintf("%d.%s", a.In, list.Items[p.Size].ID)
			break
		}
		if len(found) < a.Limit {
			a.In++
			a.From = 0
		} else {
			last, _ := ids.ParseObject(found[len(found)-1].ID) // findBlind formatted this ID, so it is valid
			a.From = last.Endpoint() + 1
		}
	}
	return list, nil
}

// findBlind returns up to a.Limit devices in one shard, starting at a.From, for which the rule cannot
// be evaluated.
func (s *Service) findBlind(ctx context.Context, at owner.Here, a *blindArgs) (found []BlindDevice, err error) {
	r := a.Rule.prepare()
	r.LabelOf = s.labeller(&r.Definition)
	now := time.Now()
	last := s.shards[at.Shard()].last()
	if t := last.tallies[s.tenant][r.Name]; t != nil && t.Blind == 0 && !last.isSmall { // trust the last count, so the list may be as old as that count
		return nil, nil
	}
	err = s.eachInScope(ctx, &a.shardScope, a.From, r, func(d *device) bool {
		if why, p := r.BlindFor(d, now, d.isObserved); why != "" {
			found = append(found, s.explainBlind(r, d, why, p))
		}
		return len(found) < a.Limit
	})
	return found, err
}

// explainBlind describes why alarm rule r cannot be evaluated for the device. If the value at path p is
// missing or stale, the explanation also says what the server is doing to obtain it.
func (s *Service) explainBlind(r *alarmrule.Rule, d *device, why alarmrule.Blindness, p lwm2m.Path) BlindDevice {
	b := BlindDevice{ID: d.ID().String(), Name: d.name(), Code: why, Reason: r.Explain(why, p, d)}
	if why != alarmrule.NoValue && why != alarmrule.Stale {
		return b
	}
	if r.Field != "" {
		b.Reason += " " + decodedSentence(d.LastFields())
		return b
	}
	statusUnder := func(rules *alarmrule.Set) *endpoint.AutoObserved {
		for _, status := range d.registration().ExplainCurrent(d.resourcesToObserve(rules), nil, d.quietObservations()) {
			if status.Path.Contains(p) || why == alarmrule.NoValue && r.Source().Matches(status.Path) {
				return &status
			}
		}
		return nil
	}
	switch status := statusUnder(s.rulesInForce(time.Now(), s.tenant)); {
	case !d.contact.Registered:
		b.Reason += " The device is not registered."
	case status != nil:
		b.Reason += " " + status.Sentences(why == alarmrule.Stale)
	case !r.Observes():
		b.Reason += " The rule is not set to observe the resource."
	case statusUnder(alarmrule.NewSet(r)) != nil:
		b.Reason += " The server will request the value once the rule is saved."
	default:
		b.Reason += " The device's registration does not list the object instance."
	}
	return b
}

// decodedSentence returns a sentence that lists some of the fields that decoders have extracted from a
// device's payloads. The list helps the user to notice a misspelt field name in an alarm rule.
func decodedSentence(fields []decoder.LastValue) string {
	const shown = 10
	var names []string
	for _, f := range fields {
		if !f.Path.IsRoot() && len(names) < shown {
			names = append(names, f.Name+" of "+f.Path.String())
		}
	}
	if names == nil {
		return "No script or built-in decoder has decoded a field from the device's payloads."
	}
	return "The device's decoded fields include " + strings.Join(names, ", ") + "."
}
