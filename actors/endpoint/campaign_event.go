package endpoint

import (
	"time"

	"dormouse/actors/internal/participation"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/internal/domain/participant"
)

// JoinCampaign makes the device a participant of a campaign. Unless it fails, it writes a report.
// A device that takes part already gets no second operation.
type JoinCampaign struct {
	Terms participant.Terms
	// Operation has the command and its fragments. For a profile, the endpoint makes the command.
	Operation *Submit
	// Check fails if the committed state says that the device is not wanted any more. It may be nil.
	Check func() error
	// Reply says whether an operation was made.
	Reply func(created bool, err error)
}

// DismissFromCampaign takes the device out of a campaign. Reply says whether it had a part in it.
type DismissFromCampaign struct {
	Campaign  int64
	Dismissal participant.Dismissal
	Reply     func(takesPart bool, err error)
}

// PermitAsk is an endpoint's question to a campaign.
type PermitAsk struct {
	Endpoint ids.Endpoint
	Asked    time.Time // by the endpoint's clock
	participant.PermitRequest
}

// PermitAnswered brings the answer to a PermitAsk.
type PermitAnswered struct {
	PermitAsk
	Permit participant.Permit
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
	s := ev.Operation
	create := func(text string) *operations.Operation {
		s.Text = text
		return e.newOperation(now, s, fx)
	}
	c := participation.Command{Text: s.Text, Extra: s.Extra, Creator: s.Creator}
	return e.campaigns().Join(now, ev.Terms, c, create, fx)
}

func (ev *DismissFromCampaign) handle(e *Endpoint, now time.Time, fx *Effects) {
	tookPart := e.campaigns().Dismiss(now, ev.Campaign, ev.Dismissal, fx)
	replyError(func(err error) { ev.Reply(tookPart, err) }, nil, fx)
}

func (ev *PermitAnswered) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.campaigns().PermitAnswered(now, ev.Asked, ev.PermitRequest, ev.Permit, fx)
}
