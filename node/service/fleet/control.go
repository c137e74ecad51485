package fleet

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/actors/operations"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
	"dormouse/node/core/present"
)

// Operation shows one operation.
func (f *Fleet) Operation(ctx context.Context, id ids.Operation) (platform.Operation, error) {
	v := f.requestIn(ctx)
	op, err := v.stored(id)
	if err != nil {
		return platform.Operation{}, err
	}
	return v.presentOperation(op)
}

// stored is an operation of a device of the view.
func (v view) stored(id ids.Operation) (*operations.Operation, error) {
	op, err := v.anybodys(id)
	if err != nil {
		return nil, err
	}
	has, err := v.hasOperationsOf(op.Endpoint)
	if err == nil && !has {
		err = noOperation(id)
	}
	return op, err
}

// anybodys is an operation, whose device may be another tenant's.
func (v view) anybodys(id ids.Operation) (*operations.Operation, error) {
	if id.Shard() >= ids.Shard(v.env.Shards) {
		return nil, noOperation(id)
	}
	value, found, err := v.get(id.Shard(), wire.ClassOperation, wire.OperationKey(id))
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, noOperation(id)
	}
	return operations.Parse(value)
}

func noOperation(id ids.Operation) error {
	return api.Refuse(api.ErrNotFound, "There is no operation with ID %s.", id)
}

type createOperationArgs struct {
	Operation platform.NewOperation `json:"operation"`
	Key       api.IdempotencyKey    `json:"key,omitzero"`

	OpensPlainBootstrap bool `json:"opensPlainBootstrap,omitempty"`
}

func (a createOperationArgs) Shard(env *nodeenv.Base) ids.Shard {
	return env.Shards.OfObject(a.Operation.Device)
}
func (a createOperationArgs) HasKey() bool { return !a.Key.IsZero() }

var createOperation = owner.New("createOperation", owner.Keyed, (*Fleet).createOperation)

// CreateOperation queues an operation at its device.
func (f *Fleet) CreateOperation(ctx context.Context, n platform.NewOperation, once api.IdempotencyKey, consent ...string) (platform.Operation, error) {
	if err := command.CheckNotBlanked(n.Text, f.env.ModelOf(f.whose.tenant)); err != nil {
		return platform.Operation{}, api.Refuse(api.ErrUnprocessable, "%v", err)
	}
	if err := api.CheckSupported(&n); err != nil {
		return platform.Operation{}, err
	}
	if err := api.CheckWake(&n); err != nil {
		return platform.Operation{}, err
	}
	if n.Fragments.Wakes() && f.isConnector(n.Device) {
		return platform.Operation{}, api.RefuseWake(whyOnlyLwM2MWakes)
	}
	opens, err := f.Keys().ConfirmTrigger(&n, consent)
	if err != nil {
		return platform.Operation{}, err
	}
	return createOperation.Call(ctx, f, createOperationArgs{n, once, opens})
}

func (f *Fleet) createOperation(ctx context.Context, at owner.Here, a *createOperationArgs) (platform.Operation, error) {
	n, key := a.Operation, a.Key
	ctx, unlock, err := f.lockKey(ctx, key)
	if err != nil {
		return platform.Operation{}, err
	}
	defer unlock()
	if !key.IsZero() {
		if id, found, err := f.used(f.env.Shards.OfObject(n.Device), key); err != nil || found {
			if err != nil {
				return platform.Operation{}, err
			}
			return f.Operation(ctx, ids.Operation(id))
		}
		if err := f.usedElsewhere(ctx, f.env.Shards.OfObject(n.Device), key); err != nil {
			return platform.Operation{}, err
		}
	}
	if err := f.checkNewExpiry(&n); err != nil {
		return platform.Operation{}, err
	}
	if f.isConnector(n.Device) {
		return f.command(at, n, once(key, f.env.RecordTime(time.Now())))
	}
	return f.queueOperation(ctx, at, *a, nil)
}

// queueOperation hands an operation to an LwM2M device, or keeps it for an agent. receipt may be nil.
func (f *Fleet) queueOperation(ctx context.Context, at owner.Here, a createOperationArgs, receipt endpoint.Receipt) (platform.Operation, error) {
	n, key := a.Operation, a.Key
	e, err := f.endpointOf(n.Device)
	other := errors.Is(err, api.ErrNotFound)
	if other {
		err = f.checkForAgent(&n)
	} else if err == nil {
		n, err = f.prepareForLwM2M(ctx, n)
	}
	if err == nil {
		err = f.checkTenantQueue()
	}
	if err != nil {
		return platform.Operation{}, err
	}
	if other {
		if err := f.checkAgentQueue(n.Device); err != nil {
			return platform.Operation{}, err
		}
		return f.createAgentOperation(ctx, at, n, once(key, f.env.RecordTime(time.Now())), receipt)
	}
	submit := newSubmit(n)
	submit.OpensPlainBootstrap = a.OpensPlainBootstrap
	submit.Once, submit.Receipt = once(key, f.env.RecordTime(time.Now())), receipt
	event := func(reply func(operations.Operation, error)) endpoint.Event {
		submit.Reply = func(op operations.Operation, err error) {
			if err == nil {
				f.tenants.Queue(f.whose.tenant, true)
			}
			reply(op, err)
		}
		if n.Fragments.Wakes() {
			f.requestWake(e, submit)
		}
		return submit
	}
	if receipt == nil {
		return f.awaitOperation(ctx, at, e, event)
	}
	// The receipt has all that a bulk operation needs, and presenting the operation would read the device again.
	return platform.Operation{}, f.tell(ctx, at, e.Object(), func(reply func(error)) endpoint.Event {
		return event(func(_ operations.Operation, err error) { reply(err) })
	})
}

// prepareForLwM2M turns an operation into a command, and checks its files and firmware.
func (f *Fleet) prepareForLwM2M(ctx context.Context, n platform.NewOperation) (platform.NewOperation, error) {
	n, err := n.ForLwM2M()
	if err == nil {
		err = f.checkCommandFiles(n)
	}
	if err != nil {
		return n, err
	}
	return f.Updates().Complete(ctx, n, false)
}

func (f *Fleet) checkTenantQueue() error {
	if !f.tenants.Queue(f.whose.tenant, false) {
		return api.Refuse(api.ErrLimit, "The tenant has reached its limit of unfinished operations.")
	}
	return nil
}

// serverFragments say what the server has made of an operation. A copy of that operation has them too.
var serverFragments = []string{"dormouse_PostOperations", "dormouse_Repair", operations.RestoredFragment, platform.FirmwareStatusFragment}

func newSubmit(n platform.NewOperation) *endpoint.Submit {
	submit := &endpoint.Submit{Text: n.Text, Retry: n.Retry, Creator: n.Creator}
	if given := n.Fragments.Without(serverFragments...); len(given) > 0 {
		submit.Extra = string(given.Append(nil))
	}
	return submit
}

// awaitOperation posts an event whose reply is an operation, and returns that operation after the commit.
func (f *Fleet) awaitOperation(ctx context.Context, at owner.Here, e ids.Endpoint, event func(reply func(operations.Operation, error)) endpoint.Event) (platform.Operation, error) {
	op, err := owner.Result(func(result *operations.Operation) error {
		return f.tell(ctx, at, e.Object(), func(reply func(error)) endpoint.Event {
			return event(func(op operations.Operation, err error) { *result = op; reply(err) })
		})
	})
	if err != nil {
		return platform.Operation{}, err
	}
	return f.presentOperation(&op)
}

type operationArgs struct {
	ID     ids.Operation            `json:"id"`
	Change platform.OperationChange `json:"change,omitzero"`
}

func (a operationArgs) Shard(*nodeenv.Base) ids.Shard { return a.ID.Shard() }

// The status that an operation has already is no change.
var (
	updateOperation = owner.New("updateOperation", owner.Again, (*Fleet).updateOperation)
	deleteOperation = owner.NewVoid("deleteOperation", owner.Gone, (*Fleet).deleteOperation)
)

// UpdateOperation changes the status.
func (f *Fleet) UpdateOperation(ctx context.Context, id ids.Operation, c platform.OperationChange) (platform.Operation, error) {
	if !f.door.Exists(id.Shard()) {
		return platform.Operation{}, noOperation(id)
	}
	return updateOperation.Call(ctx, f, operationArgs{id, c})
}

func (f *Fleet) updateOperation(ctx context.Context, at owner.Here, a *operationArgs) (platform.Operation, error) {
	op, err := f.stored(a.ID)
	if err != nil {
		return platform.Operation{}, err
	}
	if f.isConnector(op.Device) {
		return f.cancelCommand(at, op, a.Change)
	}
	switch kept, err := f.isAgentOperation(op); {
	case err != nil:
		return platform.Operation{}, err
	case kept:
		return f.updateAgentOperation(ctx, at, a.ID, op.Device, a.Change)
	}
	shown, err := present.Operation(op)
	if err == nil {
		command.BlankOperation(&shown, f.env.ModelOf(f.whose.tenant))
		err = a.Change.Ends(&shown)
	}
	if err != nil {
		return platform.Operation{}, err
	}
	return f.awaitOperation(ctx, at, op.Endpoint, func(reply func(operations.Operation, error)) endpoint.Event {
		return &endpoint.SetOperation{ID: a.ID, Status: string(a.Change.Status), Reason: a.Change.Reason, Reply: reply}
	})
}

// DeleteOperation ends and removes one operation.
func (f *Fleet) DeleteOperation(ctx context.Context, id ids.Operation) error {
	if !f.door.Exists(id.Shard()) {
		return noOperation(id)
	}
	return deleteOperation.Do(ctx, f, operationArgs{ID: id})
}

func (f *Fleet) deleteOperation(ctx context.Context, at owner.Here, a *operationArgs) error {
	op, err := f.stored(a.ID)
	if err != nil {
		return err
	}
	if f.isConnector(op.Device) {
		return f.connector.Drop(at, f.whose.tenant, a.ID)
	}
	if kept, err := f.isAgentOperation(op); err != nil || kept {
		if err == nil {
			err = f.deleteAgentOperation(ctx, at, op)
		}
		return err
	}
	done := make(chan error, 1)
	err = at.Post(op.Endpoint, f.restrictToTenant(&endpoint.DropOperation{ID: a.ID, Reply: func(err error) { done <- err }}))
	return owner.Settled(ctx, done, err)
}

// deleteChunk bounds the operations that are collected before they are
// deleted.
const deleteChunk = 1000

type deleteOperationsArgs struct {
	In     ids.Shard           `json:"shard"`
	Filter api.OperationFilter `json:"filter"`
	// Stepwise is always true. Without it, a leader of release 0.7.0 would delete all chunks in one call.
	Stepwise bool          `json:"stepwise,omitempty"`
	Behind   ids.Operation `json:"behind,omitempty"` // the operation after which the chunk begins
}

// deletedChunk is the result of deleteOperations.
type deletedChunk struct {
	Behind ids.Operation `json:"behind,omitempty"` // where to continue; 0 at the end
}

func (a deleteOperationsArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

var deleteOperations = owner.New("deleteOperations", owner.Again, (*Fleet).deleteOperations)

// DeleteOperations asks the owner of each shard. After a failure, the same call deletes the rest.
func (f *Fleet) DeleteOperations(ctx context.Context, filter api.OperationFilter) error {
	if filter.HasAgent {
		return f.deleteOperationsOfAgent(ctx, filter)
	}
	if filter.HasDevice {
		return f.deleteOperationsIn(ctx, f.env.Shards.OfObject(filter.Device), filter)
	}
	_, err := owner.AskShards(f.env.Shards, func(shard ids.Shard) (owner.Nothing, error) {
		return owner.Nothing{}, f.deleteOperationsIn(ctx, shard, filter)
	})
	return err
}

// deleteOperationsIn deletes the matching operations of one shard, with one call for each chunk.
func (f *Fleet) deleteOperationsIn(ctx context.Context, shard ids.Shard, filter api.OperationFilter) error {
	a := deleteOperationsArgs{In: shard, Filter: filter, Stepwise: true}
	for f.door.YieldToDevices(ctx, owner.ShortYield) {
		chunk, err := deleteOperations.Call(ctx, f, a)
		if err != nil || chunk.Behind == 0 {
			return err
		}
		a.Behind = chunk.Behind
	}
	return ctx.Err()
}

// deleteOperations removes one chunk of the matching operations of a shard.
func (f *Fleet) deleteOperations(ctx context.Context, at owner.Here, a *deleteOperationsArgs) (deletedChunk, error) {
	found, err := f.findDeletedOperations(ctx, at, a)
	if err != nil {
		return deletedChunk{}, err
	}
	err = owner.ChangeAll(ctx, f.door, found, ids.Operation.Shard, func(id ids.Operation) error {
		return unlessGone(f.deleteOperation(ctx, at, &operationArgs{ID: id}))
	})
	if err != nil || len(found) < deleteChunk {
		return deletedChunk{}, err
	}
	return deletedChunk{found[len(found)-1]}, nil
}

// findDeletedOperations returns the next chunk of the operations that a deletion selects.
func (f *Fleet) findDeletedOperations(ctx context.Context, at owner.Here, a *deleteOperationsArgs) (found []ids.Operation, err error) {
	if !a.Filter.HasDevice {
		return f.findOperations(ctx, at, &findOperationsArgs{a.In, a.Filter, a.Behind, deleteChunk})
	}
	v := f.request()
	from, err := v.streams(a.Filter, a.Behind)
	if err != nil {
		return nil, err
	}
	err = v.visit(ctx, from, a.Filter, deleteChunk, func(op *operations.Operation) (bool, error) {
		found = append(found, op.ID)
		return len(found) < deleteChunk, nil
	})
	return found, err
}

// Operations lists by time of creation.
func (f *Fleet) Operations(ctx context.Context, filter api.OperationFilter, p api.Page) (api.List[platform.Operation], error) {
	var list api.List[platform.Operation]
	if filter.Devices != nil && coversAllDevices(filter) {
		err := format.Require(f.env.FormatLevel(), format.Ninth, fmt.Sprintf("list the operations of more than %d selected devices", maxMergedDevices))
		if err != nil {
			return list, err
		}
	}
	var behind ids.Operation
	if p.Cursor != "" {
		id, err := ids.ParseOperation(p.Cursor)
		if err != nil {
			return list, api.Refuse(api.ErrBadRequest, "The cursor %q is not valid for this list.", p.Cursor)
		}
		behind = id
	}
	if !p.Total || !coversAllDevices(filter) {
		return f.pageOfOperations(ctx, filter, behind, p)
	}
	p.Total = false
	list, err := f.pageOfOperations(ctx, filter, behind, p)
	list.Total = int64(len(list.Items))
	if isOnlyPage := p.Cursor == "" && p.Skip == 0 && list.Cursor == "" && p.Size > 0; err == nil && !isOnlyPage {
		list.Total, err = f.countAtLeaders(ctx, filter)
	}
	return list, err
}

// maxUnpresentedBytes limits the stored operations that a list collects in order to read their devices together.
const maxUnpresentedBytes = 1 << 20

// pageOfOperations returns the page that starts after the operation ID in the argument behind.
func (f *Fleet) pageOfOperations(ctx context.Context, filter api.OperationFilter, behind ids.Operation, p api.Page) (list api.List[platform.Operation], err error) {
	if f.canListByStatus(filter, p) {
		return f.listByStatus(ctx, filter, behind, p)
	}
	start := behind
	if p.Total {
		start = 0
	}
	pager := listing.Pager[platform.Operation]{Page: p, List: &list}
	v := f.request()
	var collected []*operations.Operation
	bytes := 0
	addCollected := func() (more bool, err error) {
		err = listing.Each(ctx, v.state, listing.All, listing.Keys(collected), v.presentOperation, func(shown platform.Operation) (bool, error) {
			more = pager.AddSized(shown, operationSize(&shown), shown.ID.String)
			return more, nil
		})
		collected, bytes = nil, 0
		return more, err
	}
	err = v.visitMatching(ctx, filter, start, listing.Expected(p), func(op *operations.Operation) (bool, error) {
		if c := compareOperations(op.ID, behind); behind != 0 && (c == 0 || c < 0 != filter.Revert) {
			return pager.Before(), nil
		}
		if !pager.Wanted() {
			return pager.Pass(), nil
		}
		collected, bytes = append(collected, op), bytes+len(op.Text)+len(op.Output)+len(op.Extra)
		if len(list.Items)+len(collected) < p.Size && bytes < maxUnpresentedBytes {
			return true, nil
		}
		return addCollected()
	})
	if err == nil {
		_, err = addCollected()
	}
	return list, err
}
