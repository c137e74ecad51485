package credentials

import (
	"errors"
	"fmt"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/platform"
	"dormouse/internal/util/msgcode"
	"dormouse/node/api"
)

// translator turns errors of endpoints and claims into those of the API, by what they
// mean for a request.
type translator []struct {
	from, to error
	sentence any // a string, or a rejection that names a field
}

// everybodys are the errors that mean the same to all.
var everybodys = translator{
	{keyring.ErrTooMany, api.ErrConflict, "The key was not rotated, because " + keyring.ErrTooMany.Error() + "."},
	{endpoint.ErrFull, api.ErrFull, "The disk is full. New data is rejected until there is free space."},
	{endpoint.ErrBusy, api.ErrBusy, "The node is overloaded, or cannot use its data directory. Try again, and run dormouse doctor if the error persists."},
	{endpoint.ErrClosed, api.ErrBusy, "The node is shutting down. Try again."},
	{endpoint.ErrElsewhere, api.ErrBusy, "The device is moving to another node. Try again."},
	{endpoint.ErrMoved, api.ErrBusy, "The device is moving to another node. Try again."},
}

// translate leaves what it does not know. That nothing was done because the shard is
// another node's, or will be as this one stops, can be told from the error.
func (t translator) translate(err error) error {
	for _, t := range append(t, everybodys...) {
		if !errors.Is(err, t.from) {
			continue
		}
		if t.from == endpoint.ErrMoved {
			t.from = endpoint.ErrElsewhere // and nothing was done, either
		}
		if t.from == endpoint.ErrElsewhere || t.from == endpoint.ErrClosed {
			return fmt.Errorf("%w (%w)", api.Refuse(t.to, "%v", t.sentence), t.from)
		}
		return api.Refuse(t.to, "%v", t.sentence)
	}
	return err
}

// translate is the error of a change of credentials.
func translate(n platform.NewCredentials, err error) error {
	return translator{
		{keyring.ErrTaken, api.ErrConflict, msgcode.RejectValue("lwm2mPskId", n.Identity, "belongs to another endpoint")},
		{keyring.ErrReserved, api.ErrBusy, msgcode.RejectValue("lwm2mPskId", n.Identity, "is currently being assigned to another endpoint. Try again")},
		{keyring.ErrPending, api.ErrBusy, msgcode.RejectValue("lwm2mPskId", n.Identity, "is currently being changed. Try again")},
		{endpoint.ErrSupersededKey, api.ErrConflict, reinstatement.reject(n.Endpoint)},
		{endpoint.ErrKeptBootstrapKey, api.ErrConflict, keptBootstrapKey.reject(n.Endpoint)},
		{endpoint.ErrTenant, api.ErrConflict, msgcode.RejectValue("endpointId", n.Endpoint, "is already in use")},
		{endpoint.ErrCredentials, api.ErrConflict, msgcode.RejectValue("endpointId", n.Endpoint, "already has different credentials")},
		{endpoint.ErrAnnounced, api.ErrConflict, msgcode.RejectValue("endpointId", n.Endpoint, "has a device configuration that sets its %s. "+
			"Change the device configuration instead", platform.Field("securityMode"))},
		{endpoint.ErrNotFound, api.ErrNotFound, msgcode.RejectValue("endpointId", n.Endpoint, "has no credentials")},
	}.translate(err)
}
