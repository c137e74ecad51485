package fleet

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/actors/desired"
	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/groups"
)

// A tenant's replacements run one at a time at its group coordinator, so that the loser of two conflicting requests
// changes nothing. Each step also checks the device's record, in case the coordinator has changed meanwhile.
var (
	replaceDevice   = owner.New("replaceDevice", owner.Again, (*Fleet).replaceDevice)
	undoReplacement = owner.NewVoid("undoReplacement", owner.Again, (*Fleet).undoReplacement)
	replacementStep = owner.NewVoid("replacementStep", owner.Again, (*Fleet).replacementStep)
)

// replaceArgs names the devices of a replacement. An undo names only one of them.
type replaceArgs struct {
	atCoordinator
	Old ids.Object `json:"old,omitempty"`
	New ids.Object `json:"new,omitempty"`
	At  time.Time  `json:"at,omitzero"`
	// ExpiresData is the user's confirmation that an undo may shorten the retention of the new device's data.
	ExpiresData bool `json:"expiresData,omitempty"`
}

type replacementStepArgs struct {
	ID ids.Object `json:"id"`
	replacement.Step
}

func (a replacementStepArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.ID) }

func (f *Fleet) replacementStep(ctx context.Context, at owner.Here, a *replacementStepArgs) error {
	ctx, unlock, err := f.objects.Lock(ctx, objectLock(a.ID)) // an import reads the attributes before it writes them
	if err != nil {
		return err
	}
	defer unlock()
	return f.tell(ctx, at, a.ID, func(reply func(error)) endpoint.Event {
		return &endpoint.ReplacementStep{Step: a.Step, Reply: reply}
	})
}

// ApplyReplacementStep changes the record of one device of a replacement.
func (f *Fleet) ApplyReplacementStep(ctx context.Context, id ids.Object, step replacement.Step) error {
	return replacementStep.Do(ctx, f, replacementStepArgs{id, step})
}

func (f *Fleet) applyStep(ctx context.Context, device *records, action replacement.Action, other replacement.Link) error {
	return replacementStep.Do(ctx, f, replacementStepArgs{device.ID.Object(), replacement.Step{Action: action, Other: other}})
}

// Replace puts the device successor in the place of the device old, as of the given time. The zero time means now.
// Repeating the call completes an interrupted replacement with its original time. The result describes the old device.
func (f *Fleet) Replace(ctx context.Context, old, successor ids.Object, at time.Time) (replacement.View, error) {
	return replaceDevice.Call(ctx, f, replaceArgs{atCoordinator: f.coordinator(), Old: old, New: successor, At: at})
}

func (f *Fleet) replaceDevice(ctx context.Context, _ owner.Here, a *replaceArgs) (shown replacement.View, err error) {
	ctx, unlock, err := f.replacing.Lock(ctx, f.whose.tenant)
	if err != nil {
		return shown, err
	}
	defer unlock()
	p, err := f.request().planReplacement(a, time.Now())
	if err != nil {
		return shown, err
	}
	var warnings []string
	if p.state() != replacement.Completed {
		warnings, err = f.exchange(ctx, p)
	} else {
		warnings, err = f.repeatExchange(ctx, p)
	}
	if err != nil {
		return shown, err
	}
	shown, err = f.Replacement(ctx, a.Old)
	shown.Warnings = warnings
	return shown, err
}

// CompleteReplacement completes a replacement that the predecessor of a device has recorded.
func (f *Fleet) CompleteReplacement(ctx context.Context, id ids.Object, predecessor replacement.Link) error {
	v := f.request()
	old, err := v.requireDevice(predecessor.Device)
	if err != nil {
		return err
	}
	device, err := v.requireDevice(id)
	p := devicePair{&old, &device, predecessor.At}
	if err == nil && p.isRetired() && p.state() == replacement.Unfinished {
		_, err = f.exchange(ctx, p)
	}
	return err
}

// repeatExchange writes the line of a completed replacement, which an earlier release has left out.
func (f *Fleet) repeatExchange(ctx context.Context, p devicePair) (warnings []string, err error) {
	line, err := f.request().lineAfter(p.old)
	if err == nil && len(line) > len(p.successor.Record.Replacement().Previous.Line) {
		step := replacement.Step{Action: replacement.TakeOver, Other: p.linkTo(p.old), Line: line}
		err = replacementStep.Do(ctx, f, replacementStepArgs{p.successor.ID.Object(), step})
	}
	if err != nil {
		return nil, err
	}
	return f.request().checkInheritedGroups(p.successor)
}

// checkInheritedGroups warns if a new device has left a group that its replacement gave it. It does not add the device
// again, because it cannot tell a deliberate move from the restore of a backup that was taken between two steps.
func (v view) checkInheritedGroups(device *records) (warnings []string, err error) {
	groups, err := v.graph().Related(device.ID.Object(), platform.AssetParents)
	hasLeft := func(group ids.Object) bool { return !slices.Contains(groups, group) }
	if slices.ContainsFunc(device.Record.Replacement().Previous.Groups, hasLeft) {
		warnings = append(warnings, device.Record.Name+" is not in all groups that the replacement gave it. "+
			"Unless you have changed its groups since, undo the replacement and record it again.")
	}
	return warnings, err
}

// exchange runs the steps of a replacement. Whatever could reject the new device is checked first, because cancelling
// the old device's operations cannot be undone.
func (f *Fleet) exchange(ctx context.Context, p devicePair) (warnings []string, err error) {
	id := p.successor.ID.Object()
	step, ownGroups, err := f.request().takeoverStep(p)
	if err == nil {
		err = replacementStep.Do(ctx, f, replacementStepArgs{id, step})
	}
	if err == nil {
		err = f.applyStep(ctx, p.old, replacement.Retire, p.linkTo(p.successor))
	}
	step.Action = replacement.TakeOver
	if err == nil {
		err = replacementStep.Do(ctx, f, replacementStepArgs{id, step})
	}
	if err == nil {
		*p.successor, err = f.request().requireDevice(id)
	}
	if err != nil {
		return nil, err
	}
	for _, group := range p.successor.Record.Replacement().Previous.Groups {
		if err := f.AddChild(ctx, group, platform.ChildAssets, id); err != nil && !errors.Is(err, api.ErrNotFound) {
			return nil, err
		}
	}
	warnings = append(p.overwritten(new(p.successor.Record.Replacement().Previous)), p.warnings(ownGroups)...)
	return warnings, f.applyStep(ctx, p.old, replacement.Complete, p.linkTo(p.successor))
}

// takeoverStep returns the step Check with all that the new device gets. It also counts the groups that contain only
// the new device.
func (v view) takeoverStep(p devicePair) (step replacement.Step, ownGroups int, err error) {
	old := p.old.Record
	stored, _ := platform.ParseFragments([]byte(old.Settings.Fragments)) // an empty string yields no fragments
	if name, _ := stored.Text("name"); name == "" || name == old.Name || name == old.EndDevice().DeviceID {
		stored = stored.Without("name") // such a name identifies the hardware, not its place
	}
	reported, err := endpoint.PositionReported(v.state, v.env.Shards.Of(p.old.ID), p.old.ID, old)
	if err != nil {
		return step, 0, err
	}
	if !reported.IsZero() { // it is the old device's data, and erasing that device would not reach a copy
		stored = stored.Without(attributes.PositionFragment)
	}
	step = replacement.Step{
		Action: replacement.Check, Other: p.linkTo(p.old), Details: replacement.DetailsOf(stored, nil),
		Profile: old.Replacement().Next.Profile,
	}
	step.Line, err = v.lineAfter(p.old)
	if err != nil {
		return step, 0, err
	}
	own, _ := platform.ParseFragments([]byte(p.successor.Record.Settings.Fragments))
	step.Details.AddUnset(stored, own, v.inheritedFields())
	if p.old.Contact.Desired != desired.None {
		k, _, err := v.keptProfile(p.old.ID.Object())
		if err != nil {
			return step, 0, err
		}
		step.Profile = k.Append(nil)
	}
	if step.Groups, err = v.graph().Related(p.old.ID.Object(), platform.AssetParents); err != nil {
		return step, 0, err
	}
	parents, err := v.graph().Parents(p.successor.ID.Object())
	for _, l := range parents {
		switch i := slices.Index(step.Groups, l.Other); {
		case l.Relation != platform.AssetParents:
		case i >= 0:
			step.Groups = slices.Delete(step.Groups, i, i+1)
		default:
			ownGroups++
		}
	}
	if len(parents)+len(step.Groups) > groups.MaxParents {
		err = api.Refuse(api.ErrUnprocessable, "With the groups of %q, the new device would exceed the limit of %d "+
			"parents. Remove it from some of its groups first.", old.Name, groups.MaxParents)
	}
	return step, ownGroups, err
}

// inheritedFields returns the type, and the fields from which the tenant's alarm rules take thresholds.
func (v view) inheritedFields() []string {
	fields := []string{"type"}
	if v.env.AlarmRules != nil {
		for _, rule := range v.env.AlarmRules(time.Now(), v.whose.tenant).Rules() {
			fields = append(fields, rule.ThresholdFields()...)
		}
	}
	return fields
}

// UndoReplacement reverses the replacement in which the device is the old one, or the new one if isNew is true. It does
// nothing if there is no such replacement. If the other device is gone, it changes only the given device.
func (f *Fleet) UndoReplacement(ctx context.Context, device ids.Object, isNew bool, consent ...string) error {
	a := f.undoArgs(device, isNew)
	a.ExpiresData = slices.Contains(consent, api.ExpireData)
	return undoReplacement.Do(ctx, f, a)
}

func (f *Fleet) undoArgs(device ids.Object, isNew bool) replaceArgs {
	if isNew {
		return replaceArgs{atCoordinator: f.coordinator(), New: device}
	}
	return replaceArgs{atCoordinator: f.coordinator(), Old: device}
}

func (f *Fleet) undoReplacement(ctx context.Context, _ owner.Here, a *replaceArgs) error {
	ctx, unlock, err := f.replacing.Lock(ctx, f.whose.tenant)
	if err != nil {
		return err
	}
	defer unlock()
	var consent api.Consent
	if a.ExpiresData {
		consent = api.Consent{api.ExpireData}
	}
	p, err := f.request().planUndo(a)
	if err == nil && p.old != nil {
		err = f.applyStep(ctx, p.old, replacement.BeginUndo, p.old.Record.Replacement().Next.Link)
	}
	if err == nil && p.successor != nil {
		err = f.giveBack(ctx, p.successor, consent)
	}
	if err == nil && p.old != nil {
		err = f.applyStep(ctx, p.old, replacement.Reinstate, p.old.Record.Replacement().Next.Link)
	}
	return err
}

// giveBack takes from a new device what its replacement has given it.
func (f *Fleet) giveBack(ctx context.Context, device *records, consent api.Consent) error {
	t := device.Record.Replacement().Previous
	for _, group := range t.Groups {
		err := f.RemoveChild(ctx, group, platform.ChildAssets, device.ID.Object(), consent...)
		if err != nil && !errors.Is(err, api.ErrNotFound) {
			return err
		}
	}
	return f.applyStep(ctx, device, replacement.GiveBack, t.Link)
}
