package endpoint

import (
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/campaign/campaignwork"
	"dormouse/actors/operations"
	"dormouse/actors/replacement"
	"dormouse/codec/ids"
)

// JoinCampaign is the event that adds a device to a rollout campaign and records the device's progress for it.
// Repeating the event is safe: a device that already takes part does not get a second operation.
type JoinCampaign struct {
	Terms campaign.Terms
	// Operation holds the command and its fragments. In a campaign for a profile, the endpoint builds the command.
	Operation *Submit
	// Check returns an error if the committed state shows that the device should no longer join. It may be nil.
	Check func() error
	// Reply is told whether an operation was created.
	Reply func(created bool, err error)
}

// DismissFromCampaign removes the device from a campaign. Reply is told whether the device was a participant.
type DismissFromCampaign struct {
	Campaign  int64
	Dismissal campaign.Dismissal
	Reply     func(takesPart bool, err error)
}

// PermitAsk asks a rollout campaign for permission to take a device's next step, such as starting or installing an
// update.
type PermitAsk struct {
	Endpoint ids.Endpoint
	Asked    time.Time // by the endpoint's clock
	campaign.PermitRequest
}

// PermitAnswered is the event that delivers a rollout campaign's decision on whether a device may take its next step.
type PermitAnswered struct {
	PermitAsk
	Permit campaign.Permit
}

func (ev *JoinCampaign) refuse(err error)        { ev.Reply(false, err) }
func (ev *DismissFromCampaign) refuse(err error) { ev.Reply(false, err) }
func (*PermitAnswered) refuse(error)             {}

func (ev *JoinCampaign) handle(e *Endpoint, now time.Time, fx *Effects) {
	created, err := ev.join(e, now, fx)
	replyError(func(err error) { ev.Reply(created && err == nil, err) }, err, fx)
}

func (ev *JoinCampaign) join(e *Endpoint, now time.Time, fx *Effects) (created bool, err error) {
	if !e.known {
		return false, ErrNotFound
	}
	if ev.Check != nil {
		if err := ev.Check(); err != nil {
			return false, err
		}
	}
	if isReplaced(e) {
		return false, replacement.ErrReplaced
	}
	s := ev.Operation
	create := func(text string) *operations.Operation {
		s.Text = text
		return e.newOperation(now, s, fx)
	}
	c := campaignwork.PartCommand{Text: s.Text, Extra: s.Extra, Creator: s.Creator}
	return e.campaigns().Join(now, ev.Terms, c, create, fx)
}

func (ev *DismissFromCampaign) handle(e *Endpoint, now time.Time, fx *Effects) {
	tookPart := e.campaigns().Dismiss(now, ev.Campaign, ev.Dismissal, fx)
	replyError(func(err error) { ev.Reply(tookPart, err) }, nil, fx)
}

func (ev *PermitAnswered) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.campaigns().PermitAnswered(now, ev.Asked, ev.PermitRequest, ev.Permit, fx)
}
