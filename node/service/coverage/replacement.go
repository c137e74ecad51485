package coverage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/retention"
	"dormouse/node/service/selections"
)

// Takeover describes a replacement before it is carried out.
type Takeover struct {
	At               time.Time
	OldName          string   // the old device's endpoint name
	IsRecorded       bool     // the new device has already taken the place, so the request repeats or finishes the replacement
	Overwritten      []string // a sentence for each detail that the new device loses
	Warnings         []string
	Spare, Installed Device // the new device without and with what it inherits
}

// succession holds the state of one call of Follow or PreviewFollow.
type succession struct {
	*review
	old, successor Device
	followed       []string
	isPreview      bool
}

// CheckReplacement is called before a replacement. Until the upgrade is finalized, the new device gets no line, so it returns a
// format.ErrUpgrade if a stored selection names the old device, but not the new one.
func (s *Service) CheckReplacement(ctx context.Context, by *access.Principal, old, successor ids.Object) error {
	if s.Selections.StoresBindings() {
		return nil
	}
	device, err := s.Fleet(by.Tenant).DescribeDevice(old, false)
	if err != nil {
		return err
	}
	spare, err := s.Fleet(by.Tenant).DescribeDevice(successor, false)
	if err != nil {
		return err
	}
	stored, err := s.storedItems(ctx, by, selections.AnyUse)
	for _, it := range stored {
		if it.rule == nil && it.names(&device) && !it.names(&spare) {
			return format.Require(format.Eighth, format.Ninth, "follow this replacement in the filter of "+it.Title())
		}
	}
	return err
}

// Follow is called after a replacement. It names the items that follow it, and warns about each item that still treats the two
// devices differently. It also copies the retention rules of the old device. Repeating it changes nothing more.
func (s *Service) Follow(ctx context.Context, by *access.Principal, old, successor ids.Object) (followed, warnings []string, err error) {
	r, err := s.newReview(ctx, by)
	if err != nil {
		return nil, nil, err
	}
	spare, installed, err := r.describeSuccessor(successor)
	if err != nil {
		return nil, nil, err
	}
	return (&succession{review: r, successor: installed}).follow(old, &spare)
}

// PreviewFollow returns the warnings that Follow would return after a replacement, and changes nothing.
func (s *Service) PreviewFollow(ctx context.Context, by *access.Principal, old ids.Object, t *Takeover) (warnings []string, err error) {
	r, err := s.newReview(ctx, by)
	if err != nil {
		return nil, err
	}
	_, warnings, err = (&succession{review: r, successor: t.Installed, isPreview: true}).follow(old, &t.Spare)
	return warnings, err
}

// follow examines all items. The argument spare is the new device as it was before the replacement.
func (x *succession) follow(old ids.Object, spare *Device) (followed, warnings []string, err error) {
	x.old, err = x.fleet.DescribeDevice(old, false)
	if err != nil {
		return nil, nil, err
	}
	for _, it := range x.stored {
		if it.rule != nil {
			x.followRetention(it)
			continue
		}
		for _, s := range it.meanings(x.tree) {
			x.compare(it, s, spare)
		}
	}
	x.compareThresholds()
	return slices.Compact(x.followed), api.ConfigEffects{Effects: x.effects}.Warnings(), x.ctx.Err()
}

// describeSuccessor describes a new device without and with what it has inherited.
func (r *review) describeSuccessor(id ids.Object) (spare, installed Device, err error) {
	spare, err = r.fleet.DescribeDevice(id, true)
	if err == nil {
		installed, err = r.fleet.DescribeDevice(id, false)
	}
	return spare, installed, err
}

// compare says how one selection of an item treats the two devices. The argument spare is the new device as it was before.
func (x *succession) compare(it item, s selection, spare *Device) {
	old := x.old.Endpoint
	successor := x.successor.Endpoint
	coversOld := s.covers(&x.old)
	coversNew := s.covers(&x.successor)
	if coversOld && s.skipsReplaced {
		x.warn(it, 1, " selects devices by their state, so it now leaves out %s, also for the time before the exchange.", old)
	}
	const advice = " Compare the two devices with its filter."
	isAlike := s.treatsAlike(&x.old, &x.successor)
	withoutLine := x.successor
	withoutLine.Predecessors = nil
	follows := !s.treatsAlike(&withoutLine, &x.successor)
	switch {
	case isAlike && follows && coversOld:
		x.followed = append(x.followed, it.subject()+" now also covers "+successor+".")
	case isAlike && follows:
		x.followed = append(x.followed, it.subject()+" now also excludes "+successor+".")
	case isAlike && !coversOld && s.covers(spare):
		x.warn(it, 1, " no longer covers %s.", successor)
	case isAlike:
	case coversOld && coversNew:
		x.warn(it, 0, " passes other messages of %s than of %s."+advice, successor, old)
	case coversOld:
		x.warn(it, 1, " covers %s, but not %s."+advice, old, successor)
	case it.names(&x.old) || !s.covers(spare):
		x.warn(it, 0, " leaves out %s, but covers %s."+advice, old, successor)
	}
}

// followRetention copies a rule of the old device for the new one. A rule does not follow the line, because that could silently
// shorten retention, and because a device's history outlives its registration.
func (x *succession) followRetention(it item) {
	rule := *it.rule
	rule.ID = ""
	rule.Source = x.successor.ID.String()
	keepsAsLong := func(other item) bool {
		return other.rule != nil && retention.SelectSameData(other.rule, &rule) && other.rule.MaximumAge >= rule.MaximumAge
	}
	if !it.names(&x.old) || slices.ContainsFunc(x.stored, keepsAsLong) {
		return
	}
	rule, obstacle := x.copyRule(rule)
	if obstacle != "" {
		x.warn(it, 1, " covers %s, but not %s. %s", x.old.Endpoint, x.successor.Endpoint, obstacle)
		return
	}
	x.followed = append(x.followed, fmt.Sprintf("%s was copied for %s.", it.subject(), x.successor.Endpoint))
	if rule.Warning != "" {
		x.warn(retentionItem(&rule), 0, ": %s", rule.Warning)
	}
}

// copyRule stores a retention rule for the new device. If that is not possible, it returns a sentence with the reason.
func (x *succession) copyRule(rule platform.RetentionRule) (stored platform.RetentionRule, obstacle string) {
	if !x.by.Permissions.Has(access.TenantAdmin) {
		return rule, "You may not change it. An administrator can do so by repeating the replacement."
	}
	mayShorten, err := x.Retention.MayShorten(x.by, rule)
	if err == nil && mayShorten {
		err = api.Refuse(api.ErrConflict, "A replacement never shortens retention, and with a copy of the rule, some data would be kept for a shorter time.")
	}
	if err == nil && !x.isPreview {
		stored, err = x.Retention.PutRule(x.ctx, x.by, rule)
	}
	if err != nil {
		_, reason := api.Describe(err)
		return rule, "It could not be changed: " + reason
	}
	return stored, ""
}

// compareThresholds warns about the thresholds that the two devices set differently for an alarm rule.
func (x *succession) compareThresholds() {
	for _, rule := range x.AlarmRules(x.by.Tenant).Rules() {
		i := slices.IndexFunc(x.stored, func(it item) bool { return it.Use.Kind == api.ConfigRules && it.Name == rule.Name })
		if i < 0 {
			continue
		}
		it := x.stored[i]
		for _, field := range rule.ThresholdFields() {
			was := cmp.Or(string(alarmrule.FieldAt(x.old.Fragments, field)), "not set")
			is := cmp.Or(string(alarmrule.FieldAt(x.successor.Fragments, field)), "not set")
			if was != is && it.meanings(x.tree)[0].covers(&x.old) {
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
		loses := func(s selection) bool { return s.covers(&installed) && !s.covers(&spare) }
		if slices.ContainsFunc(it.meanings(p.tree), loses) {
			p.warn(it, 1, " loses %s.", spare.Endpoint)
		} else if it.names(&spare) {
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
