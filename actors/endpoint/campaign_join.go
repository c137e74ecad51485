package endpoint

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/internal/participation"
	"dormouse/actors/operations"
	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/internal/domain/participant"
	"dormouse/internal/util/errortext"
)

// join first does all that can fail.
func (e campaignWork) join(now time.Time, ev *JoinCampaign, fx *Effects) (created bool, err error) {
	if !e.known {
		return false, ErrNotFound
	}
	if ev.Check != nil {
		if err := ev.Check(); err != nil {
			return false, err
		}
	}
	if p := e.partIn(ev.Terms.Campaign); p != nil {
		p.RepeatReport()
		return false, nil
	}
	p := participation.New(ev.Terms)
	if p.Terms.Kind, err = kindOfCampaign(ev); err != nil {
		return false, err
	}
	if p.Terms.Kind == participant.Firmware {
		p.Subjects = subjectsOf(ev.Operation.Text)
	}
	newest, err := e.newestClaim(p.Terms.Kind, p.Subjects)
	if err != nil {
		return false, err
	}
	if newest.NewerThan(participation.ClaimOf(&p.Terms)) {
		p.Dismiss(participation.Taken)
		e.reportProgress(now, p, fx)
		return false, nil
	}
	if len(e.parts()) >= participation.MaxParts {
		return false, fmt.Errorf("%w: the device is already in %d campaigns, which is the limit", ErrStatus, participation.MaxParts)
	}
	if p.Terms.Kind == participant.Profile {
		if err := e.beginRollout(now, p, ev.Operation); err != nil {
			return false, err
		}
	}
	if err := e.admit(now, ev.Operation); err != nil {
		return false, err
	}
	if p.Terms.Kind != participant.Command {
		e.claim(now, p.Terms.Kind, p.Subjects, participation.ClaimOf(&p.Terms), fx)
	}
	e.campaignState().parts = append(e.parts(), p)
	e.at.Campaigns, e.saveContact = true, true
	e.beginAttempt(now, p, ev.Operation, fx)
	return true, nil
}

// kindOfCampaign goes by the command, because only the job of a single update can be held.
func kindOfCampaign(ev *JoinCampaign) (participant.Kind, error) {
	switch updates, lines := countUpdates(ev.Operation.Text); {
	case updates == 0 && ev.Terms.Kind != participant.Firmware:
		return ev.Terms.Kind, nil
	case updates == 1 && lines == 1:
		return participant.Firmware, nil
	}
	return "", fmt.Errorf("%w: the command of a firmware campaign must consist of "+
		"exactly one %s or %s line", ErrCommand, command.FirmwareUpdate, command.SoftwareUpdate)
}

// countUpdates counts the firmware updates of a command. It counts its lines only if it has any.
func countUpdates(text string) (updates, lines int) {
	if !command.MentionsUpdate(text) {
		return 0, 0
	}
	parsed, _ := command.Parse(text) // an error gives no lines
	for _, l := range parsed {
		if l.Firmware != nil {
			updates++
		}
	}
	return updates, len(parsed)
}

// subjectsOf are what the updates of a command change.
func subjectsOf(text string) (s participation.Subjects) {
	lines, _ := command.Parse(text) // an error gives no lines
	if !slices.ContainsFunc(lines, func(l command.Line) bool { return l.Software != nil }) {
		return nil
	}
	for _, l := range lines {
		if l.Firmware != nil {
			s = s.With(l.Software)
		}
	}
	return s
}

func (e campaignWork) beginAttempt(now time.Time, p *participation.Part, s *Submit, fx *Effects) {
	op := e.newOperation(now, s, fx)
	p.Attempt(op.ID, participation.Command{Text: s.Text, Extra: s.Extra, Creator: s.Creator})
	if !e.awaitsOverdueJob(p) {
		e.firmware().PlanJob(now, op, fx)
	}
}

// retryPause is how long the next attempt waits if the queue or the disk is full.
const retryPause = 10 * time.Minute

func (e campaignWork) retry(now time.Time, p *participation.Part, fx *Effects) {
	s := &Submit{Text: p.Command.Text, Extra: p.Command.Extra, Creator: p.Command.Creator}
	switch err := e.admit(now, s); {
	case err == nil:
		e.beginAttempt(now, p, s, fx)
	case errors.Is(err, ErrCommand):
		p.Fail(participant.Refused, errortext.Plain(err.Error()))
	default:
		p.PostponeRetry(now.Add(retryPause))
	}
}

// claimedKinds are those of which a device follows only the newest campaign.
var claimedKinds = []participant.Kind{participant.Firmware, participant.Profile}

func (e campaignWork) claimKey(k participant.Kind) []byte {
	return append(wire.EndpointKey(e.id), k[0])
}

// softwareClaims stands for a kind in the key of the claims on components and packages.
const softwareClaims participant.Kind = "software"

// newestClaim is the newest on any of the subjects, or the zero Claim.
func (e campaignWork) newestClaim(k participant.Kind, s participation.Subjects) (c participation.Claim, err error) {
	if s.HasFirmware() { // so it is for all other kinds
		c, err = e.claimOfKind(k)
	}
	if s == nil || err != nil {
		return c, err
	}
	claims, err := e.claimsOnSoftware()
	return claims.Newest(s, c), err
}

func (e campaignWork) claimsOnSoftware() (participation.Claims, error) {
	if claims := e.campaignState().software; claims != nil {
		return claims, nil
	}
	raw, found, err := e.shard.state().Get(e.shard.ID, wire.ClassCampaigns, e.claimKey(softwareClaims), nil)
	if err != nil || !found {
		return nil, err
	}
	return participation.ParseClaims(raw)
}

func (e campaignWork) claimOfKind(k participant.Kind) (participation.Claim, error) {
	if c, written := e.campaignState().claims[k]; written || !slices.Contains(claimedKinds, k) {
		return c, nil
	}
	raw, found, err := e.shard.state().Get(e.shard.ID, wire.ClassCampaigns, e.claimKey(k), nil)
	if err != nil || !found {
		return participation.Claim{}, err
	}
	return participation.ParseClaim(raw)
}

// claim takes the device from the older campaigns of a kind that share a subject with it.
func (e campaignWork) claim(now time.Time, k participant.Kind, s participation.Subjects, c participation.Claim, fx *Effects) {
	if s.HasFirmware() {
		e.rememberClaim(k, c)
		fx.Batch.Put(wire.ClassCampaigns, e.claimKey(k), c.Append(nil))
	}
	if s != nil {
		claims, err := e.claimsOnSoftware()
		fx.Fail(err)
		e.own.campaign.software = claims.With(s, c)
		fx.Batch.Put(wire.ClassCampaigns, e.claimKey(softwareClaims), e.own.campaign.software.Append(nil))
	}
	for _, p := range e.parts() {
		if p.Terms.Kind == k && p.Subjects.Overlap(s) && p.Supersede() {
			e.dismiss(now, p, participation.Taken, fx)
		}
	}
}

func (e campaignWork) rememberClaim(k participant.Kind, c participation.Claim) {
	run := e.campaignState()
	if run.claims == nil {
		run.claims = map[participant.Kind]participation.Claim{}
	}
	run.claims[k] = c
}

// claimForUpdate lets a command that belongs to no campaign take the device, if it updates firmware.
func (e campaignWork) claimForUpdate(now time.Time, text string, fx *Effects) {
	if updates, _ := countUpdates(text); updates > 0 && e.shard.Env.level() >= format.Third {
		e.claim(now, participant.Firmware, subjectsOf(text), participation.Claim{At: now.UnixMilli()}, fx)
	}
}

// dismiss takes the device out of a campaign.
func (e campaignWork) dismiss(now time.Time, p *participation.Part, d participant.Dismissal, fx *Effects) {
	if d.Forget {
		d.UnlessBegun = false
	}
	if p.Dismiss(d) {
		e.stopOperation(now, p, d, fx)
	}
	if d.Forget {
		p.Leave(participant.Stopped)
		p.Report(now) // it counts as written
	}
}

// stopOperation cancels the operation of a part that was dismissed, unless the device may be
// installing. A command whose first request is open waits for followOperation, if the part stays.
func (e campaignWork) stopOperation(now time.Time, p *participation.Part, d participant.Dismissal, fx *Effects) {
	op, j := e.active(p.Progress.Operation), e.jobOf(p)
	stops := !p.Open() || d.Forget && op != nil && p.Installs(op.Line)
	if j != nil {
		e.firmware().Tell(now, firmware.Withdrawn{}, fx)
		stops = j.Stage == firmware.Cancelled
	}
	if stops && op != nil {
		e.cancelForCampaign(now, op, d.Reason, fx)
	}
}

func (e campaignWork) cancelForCampaign(now time.Time, op *operations.Operation, reason string, fx *Effects) {
	failure := "cancelled: " + cmp.Or(reason, "the device was removed from the campaign")
	if !op.Attempt.Sent.IsZero() {
		failure = operations.Unknown + "; " + failure
	}
	e.abandon(op)
	e.end(now, op, operations.Failed, failure, fx)
}

// leave reports to the device's present tenant that it is deleted or moved, and deletes
// its records. The caller ends the operations.
func (e campaignWork) leave(now time.Time, cause participant.Cause, fx *Effects) {
	if e.shard.Env.level() < format.Third {
		return
	}
	for _, k := range claimedKinds {
		e.rememberClaim(k, participation.Claim{})
		fx.Batch.Delete(wire.ClassCampaigns, e.claimKey(k))
	}
	if claims, err := e.claimsOnSoftware(); len(claims) > 0 || err != nil {
		e.own.campaign.software = participation.Claims{}
		fx.Batch.Delete(wire.ClassCampaigns, e.claimKey(softwareClaims))
	}
	for _, p := range e.parts() {
		p.Leave(cause)
		e.reportProgress(now, p, fx)
	}
	e.storeParts(fx)
}
