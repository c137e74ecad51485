package fleet

import (
	"context"
	"errors"

	"dormouse/actors/campaign"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// JoinCampaign enrols a device in a campaign, with n as the operation to perform. If the campaign applies a
// settings profile, n has no command. This node must lead the device's shard.
//
// The callback check runs on the shard's goroutine when the device's endpoint handles the request, and
// JoinCampaign returns any error from it. A nil result means that the endpoint has stored a status report for
// the campaign. The error api.ErrNotFound means that the device was deleted or belongs to another tenant,
// and api.ErrLimit means that the tenant cannot queue another operation at the moment. JoinCampaign waits
// for the outcome even if ctx ends.
func (f *Fleet) JoinCampaign(ctx context.Context, at owner.Here, device ids.Object, n *platform.NewOperation, t campaign.Terms, check func() error) error {
	e, err := f.participantOf(device)
	if err != nil {
		return err
	}
	prepared := *n
	prepared.Device = device
	if t.Kind != campaign.Profile {
		prepared, err = f.prepareForLwM2M(context.WithoutCancel(ctx), prepared)
	}
	if err == nil {
		err = f.checkTenantQueue()
	}
	if err != nil {
		return err
	}
	join := &endpoint.JoinCampaign{Terms: t, Operation: newSubmit(prepared), Check: check}
	answer := make(chan error, 1)
	join.Reply = func(created bool, err error) {
		if created {
			f.tenants.Queue(f.whose.tenant, true)
		}
		answer <- err
	}
	if err := at.Post(e, f.restrictToTenant(join)); err != nil {
		return owner.Translate(err)
	}
	err = <-answer
	if errors.Is(err, endpoint.ErrQueue) { // one device's limit must not hold up the other devices
		return api.Refuse(api.ErrConflict, "The device has reached its limit of unfinished operations.")
	}
	return owner.Answered(err)
}

// participantOf returns the endpoint of a device that is to take part in a campaign. Unlike endpointOf,
// it returns api.ErrUnprocessable if the managed object exists but is not an LwM2M device.
func (f *Fleet) participantOf(device ids.Object) (ids.Endpoint, error) {
	e, err := f.endpointOf(device)
	if !errors.Is(err, api.ErrNotFound) {
		return e, err
	}
	_, exists, unread := f.other(device)
	switch {
	case unread != nil:
		return 0, unread
	case exists || f.isConnector(device):
		return 0, api.Refuse(api.ErrUnprocessable, "Only LwM2M devices can take part in campaigns.")
	}
	return 0, err
}

// DismissFromCampaign removes a device from a campaign. This node must lead the device's shard. The result
// takesPart is false if the device was not enrolled, in which case the campaign will receive no status report
// for it. DismissFromCampaign waits for the outcome even if the context ends.
func (f *Fleet) DismissFromCampaign(_ context.Context, at owner.Here, device ids.Object, campaign int64, d campaign.Dismissal) (takesPart bool, err error) {
	answer := make(chan error, 1)
	dismiss := &endpoint.DismissFromCampaign{Campaign: campaign, Dismissal: d, Reply: func(had bool, err error) {
		takesPart = had
		answer <- err
	}}
	if err := at.Post(device.Endpoint(), f.restrictToTenant(dismiss)); err != nil {
		return false, owner.Translate(err)
	}
	err = <-answer
	if errors.Is(err, endpoint.ErrNotFound) {
		return false, nil
	}
	return takesPart, owner.Answered(err)
}
