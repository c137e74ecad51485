package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// Connector is the connector devices: managed objects like others, whose operations are
// carried out by nodes. Tenants are named as records name them.
type Connector interface {
	// Submit makes an operation of a command text.
	Submit(at owner.Here, tenant string, n platform.NewOperation, once *endpoint.Once) (operations.Operation, error)
	// Cancel ends an operation that has not ended as FAILED, with a reason.
	Cancel(at owner.Here, id ids.Operation, reason string) (operations.Operation, error)
	// Drop deletes an operation, and ends it before if need be.
	Drop(at owner.Here, tenant string, id ids.Operation) error
}

// Of the managed object of a connector device.
const (
	connectorType = "c8y_lwm2m_connector"
	connectorName = "LWM2M connector"
)

// isConnector says that an object is the connector device of the view's tenant.
func (v view) isConnector(id ids.Object) bool {
	return !v.whose.all && id == v.env.Key.Connector(v.whose.tenant)
}

// askedDevice is the endpoint under which the operations of a device lie.
func (v view) askedDevice(device ids.Object) (ids.Endpoint, error) {
	if v.isConnector(device) {
		return device.Endpoint(), nil
	}
	e, err := v.endpointOf(device)
	if errors.Is(err, api.ErrNotFound) {
		if _, found, failed := v.other(device); failed != nil || found {
			return device.Endpoint(), failed // what its agent is asked
		}
	}
	return e, err
}

// EnsureConnector makes the managed object of the tenant's connector device where there is
// none.
func (f *Fleet) EnsureConnector(ctx context.Context, at owner.Here) error {
	id := f.env.Key.Connector(f.whose.tenant)
	_, found, err := f.other(id)
	if err != nil || found {
		return err
	}
	now := time.Now().Truncate(time.Millisecond)
	return f.writeObject(ctx, at, &platform.ManagedObject{
		ID: id, Type: connectorType, Name: connectorName, Created: now, Updated: now,
		Fragments: platform.Fragments{
			{Name: "c8y_IsDevice", Raw: json.RawMessage("{}")}, {Name: "com_cumulocity_model_Agent", Raw: json.RawMessage("{}")},
			{Name: "c8y_SupportedOperations", Raw: json.RawMessage(`["c8y_Command"]`)},
		},
	}, nil)
}

func (f *Fleet) command(at owner.Here, n platform.NewOperation, once *endpoint.Once) (platform.Operation, error) {
	op, err := f.connector.Submit(at, f.whose.tenant, n, once)
	if err != nil {
		return platform.Operation{}, err
	}
	return f.presentOperation(&op)
}

// cancelCommand obeys the rules of operations of devices.
func (f *Fleet) cancelCommand(at owner.Here, op *operations.Operation, c platform.OperationChange) (platform.Operation, error) {
	switch status, _ := operations.ParseStatus(string(c.Status)); {
	case status == op.Status:
		return f.presentOperation(op)
	case op.Status.Ended():
		return platform.Operation{}, owner.Translate(fmt.Errorf("%w: the operation has already ended with the status %s", endpoint.ErrStatus, op.Status))
	case status != operations.Failed:
		return platform.Operation{}, owner.Translate(fmt.Errorf("%w: a client may change the status %s only to FAILED", endpoint.ErrStatus, op.Status))
	}
	ended, err := f.connector.Cancel(at, op.ID, c.Reason)
	if err != nil {
		return platform.Operation{}, err
	}
	return f.presentOperation(&ended)
}
