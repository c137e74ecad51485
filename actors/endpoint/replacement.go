package endpoint

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/desired"
	"dormouse/actors/operations"
	"dormouse/actors/replacement"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/devicetype"
)

// ReplacementStep is the event that performs one step of replacing a device with another, or of undoing a replacement.
type ReplacementStep struct {
	Step  replacement.Step
	Reply func(error)
}

// whyReplaced is the reason given for operations that are cancelled because their device was replaced. It does not name
// the new device, which a user who can read these operations may not be allowed to see.
const whyReplaced = "the device was replaced"

var errOtherReplacement = fmt.Errorf("%w: Another request has changed the replacement of this device. Try again", ErrStatus)

// Replacement returns the links to the device's predecessor, which it has replaced, and its successor, which has
// replaced it. It returns the zero Record if there is neither.
func (r *Registration) Replacement() replacement.Record {
	if r.learned == nil || r.learned.replacement == nil {
		return replacement.Record{}
	}
	return *r.learned.replacement
}

func (r *Registration) setReplacement(record replacement.Record) {
	if record.IsReplaced() || record.IsReplacement() {
		r.learn().replacement = new(record)
	} else if r.learned != nil {
		r.learned.replacement = nil
	}
}

// isReplaced reports whether another device has replaced this one. It reads the registration only for suspended
// devices, because a replaced device is always suspended.
func isReplaced(e *Endpoint) bool { return e.at.Suspended && e.reg().Replacement().IsReplaced() }

func (ev *ReplacementStep) refuse(err error) { ev.Reply(err) }

func (ev *ReplacementStep) handle(e *Endpoint, now time.Time, fx *Effects) {
	err := ErrNotFound
	if e.known {
		err = (&replacer{e, now, fx, e.reg().Replacement()}).apply(&ev.Step)
	}
	replyError(ev.Reply, err, fx)
}

// replacer applies one step of a device replacement to the old or the new device. Its methods change nothing if they
// return an error.
type replacer struct {
	e      *Endpoint
	now    time.Time
	fx     *Effects
	record replacement.Record
}

func (r *replacer) save() {
	r.e.reg().setReplacement(r.record)
	r.e.reg().Settings.Changed = r.now.Truncate(time.Millisecond)
	r.e.saveRegistration = true
	r.e.objectChanged()
}

func (r *replacer) apply(s *replacement.Step) error {
	next := &r.record.Next
	if s.StaysSuspended != nil {
		next.WasSuspended = *s.StaysSuspended
	}
	switch {
	case s.Action == replacement.Check, s.Action == replacement.TakeOver:
		return r.takeOver(s)
	case s.Action == replacement.GiveBack:
		return r.giveBack(s.Other)
	case s.Action == replacement.Retire && !r.record.IsReplaced():
		return r.retire(s.Other)
	case s.Action == replacement.Reinstate && !r.record.IsReplaced():
		return nil
	case next.Link != s.Other:
		return errOtherReplacement
	case s.Action == replacement.Reinstate && next.State == replacement.Undoing:
		r.reinstate()
		return nil
	case s.Action == replacement.Retire:
		next.State = replacement.Unfinished
	case s.Action == replacement.BeginUndo:
		next.State = replacement.Undoing
	case s.Action == replacement.Complete && next.State != replacement.Undoing:
		next.State = replacement.Completed
	default:
		return errOtherReplacement
	}
	r.save()
	return nil
}

// retire takes a device out of service because successor replaces it. It suspends the device, cancels its operations,
// removes it from its campaigns, drops its desired state and clears its open alarms.
func (r *replacer) retire(successor replacement.Link) error {
	e := r.e
	now := r.now
	fx := r.fx
	if !e.readQueue() {
		return ErrBusy
	}
	r.record.Next = replacement.Retirement{
		Link: successor, State: replacement.Unfinished, WasSuspended: e.at.Suspended, Profile: r.encodedProfile(),
	}
	e.campaigns().LeaveTenant(now, campaign.Replaced, fx)
	update, aftermath := e.firmware().LeaveTenant(now, fx)
	for _, op := range slices.Clone(e.queue) {
		why := "cancelled: " + whyReplaced
		if op.ID == update && aftermath != "" {
			why += ". " + aftermath
		}
		e.abandon(now, op)
		e.end(now, op, operations.Failed, why, fx)
	}
	e.profile().drop(now, fx)
	e.rules().KeepOnly(now, nil, fx)
	setSuspended(e, now, true, fx)
	for _, a := range openAlarms(e, fx) {
		e.recordAlarm(now, a.Type, devicetype.MappedAlarm{Status: series.Cleared.String()}, fx)
	}
	r.save()
	return nil
}

// reinstate returns a replaced device to service when the replacement is undone. It restores the suspension status and
// the desired state that the device had before, and applies the alarm rules again.
func (r *replacer) reinstate() {
	was := r.record.Next
	r.record.Next = replacement.Retirement{}
	r.save()
	setSuspended(r.e, r.now, was.WasSuspended, r.fx)
	r.restoreProfile(was.Profile)
	r.e.rules().Review(r.now, time.Time{}, r.fx)
	r.e.arm(r.now, r.fx)
}

// takeOver copies the name, attributes and desired state of a replaced device to this device, its successor. It saves
// the previous values so that the replacement can be undone. If s.Action is replacement.Check, it only validates the
// step.
func (r *replacer) takeOver(s *replacement.Step) error {
	switch {
	case r.record.Previous.Link == s.Other:
		if s.Action == replacement.TakeOver && len(s.Line) > len(r.record.Previous.Line) { // an earlier release wrote no line
			r.record.Previous.Line = s.Line
			r.setTakeover(r.record.Previous, r.e.reg().Settings)
		}
		return nil
	case r.record.IsReplacement(), r.record.IsReplaced():
		return errOtherReplacement
	}
	t := replacement.Takeover{Link: s.Other, Groups: s.Groups, Line: s.Line}
	settings, err := r.settingsWith(t.Give(r.details(s.Details), s.Details))
	keep, rejected := r.admitProfile(s.Profile)
	err = cmp.Or(err, rejected)
	if err != nil || s.Action == replacement.Check {
		return err
	}
	if keep != nil {
		t.ProfileSince, t.ProfileBefore = r.now.UnixMilli(), r.encodedProfile()
		keep.bind(r.e, r.now, r.fx)
	}
	r.setTakeover(t, settings)
	return nil
}

// giveBack undoes a replacement on the new device by restoring its previous name, attributes and desired state.
// Anything that was edited after the replacement keeps its current value.
func (r *replacer) giveBack(predecessor replacement.Link) error {
	t := r.record.Previous
	profile := r.e.profile()
	switch {
	case t.Link != predecessor:
		return nil
	case r.record.IsReplaced():
		return errOtherReplacement
	}
	settings, err := r.settingsWith(t.Revert(r.details(t.Given)))
	if err != nil {
		return err
	}
	if k := profile.kept(); k != nil && k.Since.UnixMilli() == t.ProfileSince {
		profile.cancelRepair(r.now, "the replacement was undone", r.fx)
		profile.drop(r.now, r.fx)
		r.restoreProfile(t.ProfileBefore)
	}
	r.setTakeover(replacement.Takeover{}, settings)
	return nil
}

func (r *replacer) setTakeover(t replacement.Takeover, settings Settings) {
	r.record.Previous, r.e.reg().Settings = t, settings
	r.save()
	r.e.rules().Review(r.now, time.Time{}, r.fx) // a rule's filter may refer to the name or the line
}

func (r *replacer) details(like replacement.Details) replacement.Details {
	return replacement.DetailsOf(storedFragments(r.e.reg().Settings.Fragments), like)
}

func (r *replacer) settingsWith(change platform.Fragments) (Settings, error) {
	change, err := attributes.ValidateChange(change, nil)
	if err != nil {
		return Settings{}, fmt.Errorf("%w: The new device cannot have the attributes of both devices: %w", ErrFragment, err)
	}
	return r.e.reg().Settings.With(change)
}

// encodedProfile returns the serialized desired state of the device, that is, the settings that the server maintains on
// it. It returns nil if there are none.
func (r *replacer) encodedProfile() []byte {
	if k := r.e.profile().kept(); k != nil {
		return k.Append(nil)
	}
	return nil
}

// admitProfile checks that another device's serialized desired state can be applied to this device. It returns the
// event that applies it, or nil if the input is empty.
func (r *replacer) admitProfile(encoded []byte) (*KeepProfile, error) {
	if len(encoded) == 0 {
		return nil, nil
	}
	k, err := desired.Parse(encoded)
	if err != nil {
		return nil, err
	}
	keep := &KeepProfile{Revision: desired.Revision{Profile: k.Profile, Number: k.Revision}, ReportOnly: k.ReportOnly}
	for _, s := range k.Settings {
		keep.Revision.Values = append(keep.Revision.Values, s.Wanted...)
	}
	if err := r.e.profile().admitRevision(r.now, keep); err != nil {
		return nil, fmt.Errorf("%w (the new device must be able to keep the profile %q)", err, k.Profile)
	}
	return keep, nil
}

// restoreProfile restores the device's desired state from a serialized copy, unless the copy is empty. It schedules a
// Read of all settings, because they may have changed since the copy was made.
func (r *replacer) restoreProfile(encoded []byte) {
	if len(encoded) == 0 {
		return
	}
	k, err := desired.Parse(encoded)
	r.fx.Fail(err)
	if err == nil {
		r.e.profile().bind(r.now, k, k.LastBefore, r.fx)
		k.Recheck(lwm2m.NewPath())
	}
}
