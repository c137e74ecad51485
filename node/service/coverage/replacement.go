package coverage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/retention"
)

// succession holds the state of one call of Follow.
type succession struct {
	counter
	old, successor Device
	followed       []string
}

// Follow is called after a replacement. It adds the new device to the items that name the old one, as far as the caller
// may change them, and warns about each item that still treats the two differently. Repeating it changes nothing more.
func (s *Service) Follow(ctx context.Context, by *access.Principal, old, successor ids.Object) (followed, warnings []string, err error) {
	r, err := s.newReview(ctx, by)
	if err != nil {
		return nil, nil, err
	}
	x := &succession{counter: counter{review: r}}
	x.old, err = r.fleet.DescribeDevice(old, false)
	if err != nil {
		return nil, nil, err
	}
	spare, installed, err := r.describeSuccessor(successor)
	if err != nil {
		return nil, nil, err
	}
	x.successor = installed
	for _, it := range r.stored {
		if it.Rule != nil {
			x.followRetention(it)
		} else {
			x.follow(it, &spare)
		}
	}
	x.compareThresholds()
	warnings = api.ConfigEffects{Effects: r.effects}.Warnings()
	if installed.Successor != 0 && len(x.followed) > 0 {
		warnings = append(warnings, installed.Endpoint+" has itself been replaced. Repeat that replacement too.")
	}
	return x.followed, warnings, ctx.Err()
}

// describeSuccessor describes a new device without and with what it has inherited.
func (r *review) describeSuccessor(id ids.Object) (spare, installed Device, err error) {
	spare, err = r.fleet.DescribeDevice(id, true)
	if err == nil {
		installed, err = r.fleet.DescribeDevice(id, false)
	}
	return spare, installed, err
}

func (x *succession) follow(it api.ConfigItem, spare *Device) {
	s := selectionOf(it, x.tree)
	coversOld := s.covers(&x.old)
	if coversOld && s.skipsReplaced {
		x.warn(it, 1, " selects devices by their state, so it now leaves out %s, also for the time before the exchange.", x.old.Endpoint)
	}
	if s.treatsAlike(&x.old, &x.successor) {
		if it.Kind == api.ConfigSubscriptions && mentions(it.Selector, x.old.ID, x.old.Endpoint) && !mentions(it.Selector, x.successor.ID, x.successor.Endpoint) {
			x.warn(it, 0, " mentions %s in its filter, but not %s.", x.old.Endpoint, x.successor.Endpoint)
		}
		if !coversOld && s.covers(spare) {
			x.warn(it, 1, " no longer covers %s.", x.successor.Endpoint)
		}
		return
	}
	obstacle := x.extend(it, s)
	coversBoth := coversOld && s.covers(&x.successor)
	switch {
	case obstacle == "" && coversBoth:
		x.followed = append(x.followed, subject(it)+" now treats "+x.successor.Endpoint+" like "+x.old.Endpoint+".")
	case coversBoth:
		x.warn(it, 0, " passes other messages of %s than of %s. %s", x.successor.Endpoint, x.old.Endpoint, obstacle)
	case obstacle == "" && coversOld:
		x.followed = append(x.followed, subject(it)+" now also covers "+x.successor.Endpoint+".")
	case obstacle == "":
		x.followed = append(x.followed, subject(it)+" now also excludes "+x.successor.Endpoint+".")
	case coversOld:
		x.warn(it, 1, " covers %s, but not %s. %s", x.old.Endpoint, x.successor.Endpoint, obstacle)
	case names(it, &x.old) || !s.covers(spare):
		x.warn(it, 0, " leaves out %s, but covers %s. %s", x.old.Endpoint, x.successor.Endpoint, obstacle)
	}
}

// extend adds the new device to an item. If that is not possible, it returns a sentence with the reason.
func (x *succession) extend(it api.ConfigItem, s selection) (obstacle string) {
	next := withSuccessor(it, &x.old, &x.successor)
	extended := selectionOf(next, x.tree)
	switch {
	case s.source != 0:
		return "Its parameter source can name only one device, so select both by a group or an attribute."
	case !extended.treatsAlike(&x.old, &x.successor):
		return "Compare the two devices with its filter."
	}
	if s.condition == "" { // a name in a search filter also matches longer names
		before, beforeErr := x.count(s)
		after, afterErr := x.count(extended)
		if beforeErr != nil || afterErr != nil || max(after-before, before-after) > 1 {
			return "The new name was not added to its filter, because it may also match other devices."
		}
	}
	return x.change(it, func() error {
		return x.Stores[it.Kind].ReplaceSelector(x.ctx, x.by, it.Name, it.Selector, next.Selector)
	})
}

func (x *succession) change(it api.ConfigItem, save func() error) (obstacle string) {
	if !x.by.Permissions.Has(kinds[it.Kind].needs) {
		return "You may not change it. An administrator can do so by repeating the replacement."
	}
	err := save()
	if err != nil {
		_, reason := api.Describe(err)
		return "It could not be changed: " + reason
	}
	return ""
}

// hasRuleFor reports whether one of the items keeps the same data as a retention rule for at least as long, but for
// another source.
func hasRuleFor(items []api.ConfigItem, it api.ConfigItem, source ids.Object) bool {
	if it.Rule == nil {
		return false
	}
	wanted := *it.Rule
	wanted.Source = source.String()
	i := slices.IndexFunc(items, func(other api.ConfigItem) bool {
		return other.Rule != nil && retention.SelectSameData(other.Rule, &wanted)
	})
	return i >= 0 && !items[i].Removed && items[i].Rule.MaximumAge >= wanted.MaximumAge
}

func (x *succession) followRetention(it api.ConfigItem) {
	if selectionOf(it, nil).source != x.old.ID || hasRuleFor(x.stored, it, x.successor.ID) {
		return
	}
	rule := *it.Rule
	rule.ID = ""
	rule.Source = x.successor.ID.String()
	obstacle := x.change(it, func() error {
		mayShorten, err := x.Retention.MayShorten(x.by, rule)
		if err != nil {
			return err
		}
		if mayShorten {
			return api.Refuse(api.ErrConflict, "A replacement never shortens retention, and with a copy of the rule, some data would be kept for a shorter time.")
		}
		rule, err = x.Retention.PutRule(x.ctx, x.by, rule)
		return err
	})
	if obstacle != "" {
		x.warn(it, 1, " covers %s, but not %s. %s", x.old.Endpoint, x.successor.Endpoint, obstacle)
		return
	}
	x.followed = append(x.followed, fmt.Sprintf("%s was copied for %s.", subject(it), x.successor.Endpoint))
	if rule.Warning != "" {
		x.warn(api.ConfigItem{Kind: it.Kind, Name: rule.ID}, 0, ": %s", rule.Warning)
	}
}

// compareThresholds warns about the thresholds that the two devices set differently for an alarm rule.
func (x *succession) compareThresholds() {
	for _, rule := range x.AlarmRules(x.by.Tenant).Rules() {
		it := api.ConfigItem{Kind: api.ConfigRules, Name: rule.Name, Selector: rule.Filter}
		for _, field := range rule.ThresholdFields() {
			was := cmp.Or(string(alarmrule.FieldAt(x.old.Fragments, field)), "not set")
			is := cmp.Or(string(alarmrule.FieldAt(x.successor.Fragments, field)), "not set")
			if was != is && selectionOf(it, x.tree).covers(&x.old) {
				x.warn(it, 0, " takes its threshold from %s, which is %.40s for %s, but %.40s for %s.", field, was, x.old.Endpoint, is, x.successor.Endpoint)
			}
		}
	}
}

// reviewUndo finds the items that an undo takes away from the new device, and those that keep naming it.
func (p *preview) reviewUndo() error {
	if p.plan.Undo == 0 {
		return nil
	}
	spare, installed, err := p.describeSuccessor(p.plan.Undo)
	if err != nil {
		return err
	}
	for _, it := range p.stored {
		s := selectionOf(it, p.tree)
		if s.covers(&installed) && !s.covers(&spare) {
			p.warn(it, 1, " loses %s.", spare.Endpoint)
		} else if names(it, &spare) {
			p.warn(it, 0, " continues to name %s, because an undo does not edit it.", spare.Endpoint)
		}
	}
	return p.reviewDialReadings(&installed)
}

// reviewDialReadings names the measurements at the time of an exchange, which stay when it is undone.
func (p *preview) reviewDialReadings(successor *Device) error {
	if successor.Replaces.At == 0 || !p.by.Permissions.Has(access.DataRead) {
		return nil
	}
	at := successor.Replaces.Time()
	for _, meter := range []ids.Object{successor.Replaces.Device, successor.ID} {
		f := api.MeasurementFilter{Source: meter, HasSource: true, From: at, To: at.Add(time.Millisecond)}
		list, err := p.Data(p.by.Tenant).Measurements(p.ctx, f, api.Page{Size: 10})
		if err != nil && !errors.Is(err, api.ErrNotFound) {
			return err
		}
		for _, m := range list.Items {
			text := fmt.Sprintf("The reading at the time of the exchange stays, and counts towards consumption. If its time or its device "+
				"is wrong, delete the measurement %s.", m.ID)
			p.effects = append(p.effects, api.ConfigEffect{Kind: api.ConfigMeasurements, Name: m.ID, Warning: text})
		}
	}
	return nil
}
