package endpoint

import (
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/participant"
)

// JoinCampaign makes the device a participant of a campaign. Unless it fails, it writes a report.
// A device that takes part already gets no second operation.
type JoinCampaign struct {
	Terms participant.Terms
	// Operation has the command and its fragments. It is nil where the device needs no change.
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

func (ev *JoinCampaign) handle(*Endpoint, time.Time, *Effects)        { ev.refuse(ErrBusy) }
func (ev *DismissFromCampaign) handle(*Endpoint, time.Time, *Effects) { ev.refuse(ErrBusy) }
func (*PermitAnswered) handle(*Endpoint, time.Time, *Effects)         {}
