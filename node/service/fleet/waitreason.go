package fleet

import (
	"fmt"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/command"
	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/checkin"
	"dormouse/node/core/present"
	"dormouse/node/service/credentials"
)

// explainWait returns the reason why an LwM2M device's operation is still pending, and its position in
// the device's queue. It returns nil if the operation is not pending.
func (v view) explainWait(op *operations.Operation, r *records, now time.Time) (*platform.Waiting, error) {
	if op.Status != operations.Pending {
		return nil, nil
	}
	older, err := v.countOlderOperations(op, r)
	if err != nil {
		return nil, err
	}
	w := v.findWaitReason(older, op, r, now)
	if r.Contact.Gateway != 0 {
		if w, err = v.explainWaitBehindGateway(older, op, r, now); err != nil {
			return nil, err
		}
	}
	if !op.ExpiresAt().IsZero() && !v.env.CanJudgeExpiry(now) {
		w = &platform.Waiting{Reason: platform.WaitsForClock, Text: "The node's clock has jumped, so the server cannot tell whether the " +
			"operation has expired. An operator must correct the clock, or confirm it with dormouse clock confirm."}
	}
	w.Position = older + 1
	awaitsBackup, err := v.awaitsBackup(op, r)
	if awaitsBackup || err != nil {
		return &platform.Waiting{Reason: platform.WaitsForBackup, Text: credentials.BackupRemark, Position: w.Position}, err
	}
	return w, v.explainHold(w, op, r)
}

// awaitsBackup reports whether op delivers keys that must first be in a backup.
func (v view) awaitsBackup(op *operations.Operation, r *records) (bool, error) {
	if !command.IsKeyDelivery(op.Text) {
		return false, nil
	}
	keys, err := endpoint.ReadKeyStatus(v.state, v.env.Shards.Of(r.ID), r.ID)
	return v.env.AwaitsBackup(&keys.Ring), err
}

// explainHold updates w, the explanation of why the operation op is pending, if a campaign is delaying the
// operation. It asks the campaign itself whether it is paused, because the campaign state stored with a
// device is updated only while the device is awake.
func (v view) explainHold(w *platform.Waiting, op *operations.Operation, r *records) error {
	if !r.Contact.Campaigns {
		return nil
	}
	campaignID, err := endpoint.CampaignAwaited(v.state, v.env.Shards, r.ID, op.ID)
	if err != nil {
		return err
	}
	var paused, known bool
	if campaignID != 0 && v.env.CampaignPaused != nil {
		paused, known = v.isPaused(campaignKey{r.Record.Tenant, campaignID})
	}
	switch listens := w.Reason == platform.WaitsForStart || w.Reason == platform.WaitsForTurn; {
	case paused && listens:
		w.Reason = platform.WaitsForCampaign
		w.Text = campaign.WhyPaused
	case paused:
		w.Reason = platform.WaitsForCampaign
		w.Text = campaign.WhyPaused + " " + w.Text
		w.Until = time.Time{}
	case listens:
		why, err := endpoint.CampaignHold(v.state, v.env.Shards, r.ID, op.ID)
		if known && why == campaign.WhyPaused {
			why = "The campaign is no longer paused, and the server is about to check whether the campaign allows this device to proceed."
		}
		if why != "" {
			w.Reason = platform.WaitsForCampaign
			w.Text = why
		}
		return err
	}
	return nil
}

type campaignKey struct {
	tenant string
	id     int64
}

type pauseState struct{ paused, known bool }

// isPaused returns the result of Env.CampaignPaused. A request asks only once for each campaign, whose record may be
// on another node.
func (v view) isPaused(campaign campaignKey) (paused, known bool) {
	state, asked := v.memo[campaign].(pauseState)
	if !asked {
		state.paused, state.known = v.env.CampaignPaused(campaign.tenant, campaign.id)
	}
	if v.memo != nil {
		v.memo[campaign] = state
	}
	return state.paused, state.known
}

// findWaitReason returns the most fundamental reason why an operation cannot be sent to its device now. The
// argument older is the number of operations ahead of it in the device's queue.
func (v view) findWaitReason(older int, op *operations.Operation, r *records, now time.Time) *platform.Waiting {
	contact := &r.Contact
	switch {
	case contact.Suspended:
		return &platform.Waiting{Reason: platform.WaitsForResumption, Text: "The device is suspended, and its messages are rejected until it is resumed."}
	case v.env.Suspended != nil && v.env.Suspended()[r.Record.Tenant]:
		return &platform.Waiting{Reason: platform.WaitsForResumption, Text: "The tenant is suspended, so its devices are rejected."}
	case contact.LastContact.IsZero() && contact.Secured && !contact.Path.IsZero():
		return &platform.Waiting{Reason: platform.WaitsForFirst, Text: "The device has completed a handshake, but has never registered."}
	case contact.LastContact.IsZero():
		return &platform.Waiting{Reason: platform.WaitsForFirst, Text: "The device has never connected."}
	case !r.Record.Registered:
		return &platform.Waiting{Reason: platform.WaitsForReturn, Text: "The device is no longer registered. It was last seen at " + formatMinute(contact.LastContact) + "."}
	}
	queueNote := ""
	if older > 0 {
		queueNote = fmt.Sprintf(" Earlier operations in the queue: %d.", older)
	}
	if why := disconnectionTexts[present.Disconnection(contact)]; why != "" {
		w := v.explainSleep(r, now, why, queueNote)
		w.Reason = platform.WaitsForConnection
		return w
	}
	switch settings := v.env.Settings(); {
	case !contact.Listens(now, settings):
		return v.explainSleep(r, now, "The device is asleep or does not respond.", queueNote)
	case op.Attempt.Delivered && settings.MaxPending > 0 && !contact.MayRedeliver(settings.MaxPending):
		return v.explainSleep(r, now, "The operation was already sent but got no response. It will be sent again when the device next wakes up.", queueNote)
	case older > 0:
		return &platform.Waiting{Reason: platform.WaitsForTurn, Text: "The device is reachable." + queueNote}
	}
	return &platform.Waiting{Reason: platform.WaitsForStart, Text: "The device is awake, and this operation is next."}
}

// explainSleep explains that an operation is waiting for a sleeping device. The text consists of the argument
// why, the time at which the device is expected, and the argument queueNote. A device that checks in
// regularly is expected at its usual time, and any other device by the end of its registration lifetime.
func (v view) explainSleep(r *records, now time.Time, why, queueNote string) *platform.Waiting {
	w := &platform.Waiting{Reason: platform.WaitsForDevice, Text: why}
	facts := v.rhythmFacts(r, now)
	expected := checkin.At(&facts, now)
	expiry := endpoint.Expiry(&r.Contact, 0)
	switch {
	case expected.Regular && expected.Next.After(now):
		w.Text += " The device is expected at about " + formatMinute(expected.Next) + "."
		w.Until = expected.Next
	case expiry.IsZero():
		w.Text += " It is not known when the device will check in, because its registration never expires."
	case expiry.After(now):
		w.Text += " The device is expected by " + formatMinute(expiry) + "."
		w.Until = expiry
	default:
		w.Text += " The device was expected by " + formatMinute(expiry) + " and is late."
	}
	w.Text += queueNote
	return w
}

// formatMinute formats a time for a sentence that users read.
func formatMinute(t time.Time) string { return operations.FormatTime(t) }

// countOlderOperations counts the device's unfinished operations that are ahead of op in the
// queue.
func (v view) countOlderOperations(op *operations.Operation, r *records) (n int, err error) {
	if r.Contact.Active < 2 {
		return 0, nil // op is the only unfinished operation
	}
	prefix := wire.EndpointKey(r.ID)
	err = v.state.Scan(v.env.Shards.Of(r.ID), wire.ClassActive, prefix, wire.DeviceOperationKey(r.ID, op.ID), false, func([]byte, []byte) bool {
		n++
		return true
	})
	return n, err
}
