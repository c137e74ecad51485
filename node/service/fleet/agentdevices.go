package fleet

import (
	"context"
	"errors"
	"slices"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/listing"
)

// An agent carries out its own operations and those of its child devices, at any depth. A child that
// is an agent itself takes over its part of the hierarchy, so that no operation is carried out twice.

const (
	// agentFragment is the JSON field that marks an inventory object as an agent, an external program that
	// carries out the operations of its child devices.
	agentFragment = "com_cumulocity_model_Agent"
	// maxAgentDevices is the maximum number of child devices that an agent may have for its operations to be
	// selected by agent ID.
	maxAgentDevices = 10_000
)

// devicesOfAgent returns the devices whose operations a filter by agent selects. These are the agent
// (filter.Agent, an external program) and the child devices that it serves. If filter.Device names one of
// those children, only that child is returned.
func (v view) devicesOfAgent(ctx context.Context, filter api.OperationFilter) ([]ids.Object, error) {
	switch _, err := v.askedDevice(filter.Agent); {
	case errors.Is(err, api.ErrNotFound) && filter.Device == filter.Agent:
		return nil, nil
	case errors.Is(err, api.ErrNotFound):
		return nil, notAgentOf(filter)
	case err != nil:
		return nil, err
	}
	devices := []ids.Object{filter.Agent}
	seen := map[ids.Object]bool{filter.Agent: true}
	v.skipsAlarms = true
	load := func(child ids.Object) (served []ids.Object, err error) {
		if seen[child] {
			return nil, nil
		}
		seen[child] = true
		if len(seen) > 1+maxAgentDevices {
			return nil, api.Refuse(api.ErrUnprocessable, "The agent %s has more than %d child devices. Use deviceId instead of agentId.", filter.Agent, maxAgentDevices)
		}
		m, _, err := v.other(child) // an LwM2M device is not found here, and is never an agent
		if m.Has(agentFragment) {
			return nil, err
		}
		return []ids.Object{child}, err
	}
	for done := 0; done < len(devices); { // one level of the hierarchy at a time
		var children []*objectStream
		for ; done < len(devices); done++ {
			ofDevice := (&walk{view: v}).others(devices[done], platform.ChildDevices)
			children = append(children, &ofDevice)
		}
		err := listing.EachID(ctx, v.state, listing.All, children, load, func(served []ids.Object) (bool, error) {
			devices = append(devices, served...)
			return true, nil
		})
		if err != nil {
			return nil, err
		}
	}
	switch {
	case filter.Device == filter.Agent:
		return devices, nil
	case slices.Contains(devices, filter.Device):
		return []ids.Object{filter.Device}, nil
	}
	return nil, notAgentOf(filter)
}

func notAgentOf(filter api.OperationFilter) error {
	return api.Refuse(api.ErrBadRequest, "agentId=%s is not the agent of deviceId=%s.", filter.Agent, filter.Device)
}

// forDevice returns a copy of an operation filter in which the selection by agent is replaced by the single
// given device.
func forDevice(filter api.OperationFilter, device ids.Object) api.OperationFilter {
	filter.Device = device
	filter.HasDevice = true
	filter.Agent = 0
	filter.HasAgent = false
	return filter
}

// visitMatching calls visit for each operation that matches the filter, in order, until visit returns false.
// The argument behind is a paging position: the visits start after the operation with that ID.
func (v view) visitMatching(ctx context.Context, filter api.OperationFilter, behind ids.Operation, expected int, visit func(*operations.Operation) (bool, error)) error {
	isByDevice := hasFewDevices(filter) && !filter.HasDevice
	if !filter.HasAgent && !isByDevice {
		streams, err := v.streams(filter, behind)
		if err != nil {
			return err
		}
		return v.visit(ctx, streams, filter, expected, visit)
	}
	var devices []ids.Object
	var err error
	if isByDevice {
		devices = filter.Devices.IDs
	} else {
		devices, err = v.devicesOfAgent(ctx, filter)
	}
	if err != nil {
		return err
	}
	anyDevice := filter
	anyDevice.HasDevice = false
	if filter.Bulk != 0 { // the index of a bulk operation is not divided by device
		slices.Sort(devices)
		return v.visit(ctx, v.bulkStreams(anyDevice, behind), anyDevice, expected, func(op *operations.Operation) (bool, error) {
			if _, found := slices.BinarySearch(devices, op.Device); !found {
				return true, nil
			}
			return visit(op)
		})
	}
	streams, err := listing.Map(ctx, v.state, devices, func(device ids.Object) ([]*operationStream, error) {
		return v.streams(forDevice(filter, device), behind)
	})
	if err != nil {
		return err
	}
	return v.visit(ctx, slices.Concat(streams...), anyDevice, expected, visit)
}

// deleteOperationsOfAgent deletes the matching operations of an agent and of the child devices that it
// serves. It makes one request per device, because a shard's leader cannot tell which of its devices belong
// to the agent.
func (f *Fleet) deleteOperationsOfAgent(ctx context.Context, filter api.OperationFilter) error {
	devices, err := f.request().devicesOfAgent(ctx, filter)
	if err != nil {
		return err
	}
	return f.changeAll(ctx, devices, func(device ids.Object) error { return f.DeleteOperations(ctx, forDevice(filter, device)) })
}
