package campaignwork

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/campaign"
	"dormouse/actors/command"
	"dormouse/actors/operations"
)

// Join makes the device a participant of a campaign, and reports whether it has created an operation. A device that
// already takes part only repeats its report, and a device that a newer campaign has claimed reports that. Join makes all
// checks that can fail before it changes anything.
//
// create must add the operation of the first attempt to the queue. Its argument is the text of c, or for a profile
// campaign the first lines of the rollout.
func (w Work) Join(now time.Time, terms campaign.Terms, c PartCommand,
	create func(text string) *operations.Operation, fx *agenda.Effects,
) (created bool, err error) {
	if p := w.partIn(terms.Campaign); p != nil {
		p.RepeatReport()
		return false, nil
	}
	p := NewPart(terms)
	p.Terms.Kind, err = kindOf(terms.Kind, c.Text)
	if err != nil {
		return false, err
	}
	if p.Terms.Kind == campaign.Firmware {
		p.Subjects = subjectsOf(c.Text)
	}
	newest, err := w.newestClaim(p.Terms.Kind, p.Subjects)
	if err != nil {
		return false, err
	}
	if newest.NewerThan(ClaimOf(&p.Terms)) {
		p.Dismiss(Taken)
		w.reportProgress(now, p, fx)
		return false, nil
	}
	if len(w.Parts()) >= MaxParts {
		return false, fmt.Errorf("%w: the device is already in %d campaigns, which is the limit",
			agenda.ErrStatus, MaxParts)
	}
	if p.Terms.Kind == campaign.Profile {
		c.Text, err = w.beginRollout(now, p)
		if err != nil {
			return false, err
		}
	}
	if err := w.host.Operations().Admit(now, c.Text); err != nil {
		return false, err
	}
	if p.Terms.Kind != campaign.Command {
		w.claim(now, p.Terms.Kind, p.Subjects, ClaimOf(&p.Terms), fx)
	}
	w.run().parts = append(w.Parts(), p)
	w.host.SetHasParts(true)
	w.beginAttempt(now, p, c, create(c.Text), fx)
	return true, nil
}

// kindOf returns the kind of a campaign on the device. A command with an update always makes a firmware campaign, and
// must have no other line, because only the job of a single update can be held back.
func kindOf(declared campaign.Kind, text string) (campaign.Kind, error) {
	updates, lines := countUpdates(text)
	switch {
	case updates == 0 && declared != campaign.Firmware:
		return declared, nil
	case updates == 1 && lines == 1:
		return campaign.Firmware, nil
	}
	return "", fmt.Errorf("%w: the command of a firmware campaign must consist of "+
		"exactly one %s or %s line", agenda.ErrCommand, command.FirmwareUpdate, command.SoftwareUpdate)
}

// countUpdates counts the firmware and software updates of a command. It counts the command's lines only if the command
// mentions an update.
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

// subjectsOf returns what the updates of a command change. The result is nil if they change only the firmware.
func subjectsOf(text string) (s Subjects) {
	lines, _ := command.ParseBlanked(text) // an error gives no lines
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

// beginAttempt gives a part the operation that has just been created for the command c.
func (w Work) beginAttempt(now time.Time, p *Part, c PartCommand, op *operations.Operation,
	fx *agenda.Effects,
) {
	p.Attempt(op.ID, c)
	if !w.awaitsOverdueJob(p) {
		w.host.Firmware().PlanJob(now, op, fx)
	}
}

// retryPause is how long the next attempt waits if the queue or the disk is full.
const retryPause = 10 * time.Minute

func (w Work) retry(now time.Time, p *Part, fx *agenda.Effects) {
	err := w.host.Operations().Admit(now, p.Command.Text)
	switch {
	case err == nil:
		op := w.host.Operations().Create(now, p.Command, fx)
		w.beginAttempt(now, p, p.Command, op, fx)
	case errors.Is(err, agenda.ErrCommand):
		p.Fail(campaign.Refused, err.Error())
	default:
		p.PostponeRetry(now.Add(retryPause))
	}
}
