package bulkops

import (
	"bytes"
	"cmp"

	"dormouse/internal/participant"
	"dormouse/node/internal/campaigns/campaign"
)

// What a campaign is to those who know only bulk operations.

// plainStates has the state of a plain target for each of a campaign's.
var plainStates = [participant.States]state{
	participant.Planned: planned, participant.Asleep: pending, participant.Running: executing, participant.Silent: executing,
	participant.Succeeded: successful, participant.Failed: failed,
	participant.Skipped: skipped, participant.Cancelled: skipped, participant.Removed: removed,
}

func (j *job) campaignStep() step {
	switch c := j.Campaign; {
	case c.State == campaign.Ended && len(c.Sweeps) == 0 && j.Alarmed.IsZero():
		return finished
	case c.IsOver():
		return watching
	case !c.Selected:
		return selecting
	case c.Tally.All().Unjoined > 0, c.Plan.Targets.Dynamic:
		return creating
	}
	return watching
}

// mirrorCampaign sets the fields of a plain job from the course, before each write.
func (j *job) mirrorCampaign() {
	c := j.Campaign
	j.Selection, j.Note = c.Plan.Selection(), c.Plan.Name
	j.Selection.Devices = nil
	j.Start, j.Due = cmp.Or(c.Started, c.Plan.Start, j.Created), cmp.Or(c.Ended, c.Started)
	j.Ramp = 60 / float64(c.Plan.Limits.StartsPerMinute)
	j.Selected, j.Deleted, j.Failure = c.Selected, c.Removed, c.Failure
	j.Stop = map[campaign.Outcome]stopReason{campaign.Stopped: cancelled, campaign.OutOfTime: cancelled, campaign.Broken: selectionFailed}[c.Outcome]
	j.Counts = counts{}
	for s, n := range c.Tally.All().Of {
		j.Counts.Of[plainStates[s]] += n
	}
	for cause, n := range c.Tally.Bad {
		text, _ := cause.Text()
		j.Counts.addReason(text, n)
	}
}

// isRemovedCampaign parses only the records that may be one.
func isRemovedCampaign(record []byte) bool {
	return IsCampaign(record) && bytes.Contains(record, []byte(`"removed":true`)) && IsDeleted(record)
}

// listAsPlainTargets is listTargets for a campaign.
func (p part) listAsPlainTargets(a *listArgs) (found []target, err error) {
	err = p.eachParticipant(a.After, func(t campaign.Target) bool {
		if plain := (target{t.Device, plainStates[t.State], t.Operation, t.Reason}); a.wants(plain.State) {
			found = append(found, plain)
		}
		return len(found) < a.Limit
	})
	return found, err
}
