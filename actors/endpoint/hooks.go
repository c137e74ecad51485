package endpoint

import (
	"bytes"

	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
)

// A step is one part of a life cycle, such as the deletion of a device. T holds what the steps of that life cycle share.
type step[T any] struct {
	// hook is the name under which rows of package records ask for the step. A step without a name changes no records of
	// its own, or belongs to the life cycle itself, and always runs.
	hook string
	run  func(e *Endpoint, t T, fx *Effects) error
}

// runSteps runs the steps that the node's table asks for, in their order, until one fails.
func runSteps[T any](e *Endpoint, c records.LifeCycle, steps []step[T], t T, fx *Effects) error {
	for _, s := range steps {
		if s.hook != "" && !e.shard.Env.Records.Runs(c, s.hook) {
			continue
		}
		if err := s.run(e, t, fx); err != nil {
			return err
		}
	}
	return nil
}

// Hooks returns the hooks that endpoints provide.
func Hooks() (all []records.Hook) {
	all = appendHooks(all, deletionSteps, records.Delete)
	all = appendHooks(all, deletionSteps, records.Takeover)
	all = appendHooks(all, releaseSteps, records.Release)
	all = appendHooks(all, leavingSteps, records.Move)
	all = appendHooks(all, arrivalSteps, records.Move)
	return appendHooks(all, recoverySteps, records.Recover)
}

func appendHooks[T any](all []records.Hook, steps []step[T], c records.LifeCycle) []records.Hook {
	for _, s := range steps {
		if s.hook != "" {
			all = append(all, records.Hook{Name: s.hook, In: []records.LifeCycle{c}})
		}
	}
	return all
}

// dropRecords deletes the device's records of each row that leaves its Drop in a life cycle to generic code.
func (e *Endpoint) dropRecords(c records.LifeCycle, b *wire.Batch) error {
	for row := range e.shard.Env.Records.Generic(c, records.Drop) {
		key := row.Prefix(wire.EndpointKey(e.id))
		if row.Key == records.DeviceOnly {
			if row.Class != wire.ClassRuleState || e.at.Rules {
				b.Delete(row.Class, key)
			}
			continue
		}
		if err := e.dropPrefix(row.Class, key, b); err != nil {
			return err
		}
	}
	return nil
}

// fewKeys is the largest number of records that dropPrefix deletes one by one. A deleted range slows down every later read
// of the store, so that very many deletions would take ever longer.
const fewKeys = 32

// dropPrefix deletes the endpoint's records whose keys begin with prefix, including those that b has written.
func (e *Endpoint) dropPrefix(class wire.Class, prefix []byte, b *wire.Batch) error {
	end := wire.PrefixEnd(prefix)
	var keys [][]byte
	if !e.wrote {
		err := e.shard.state().Scan(e.shard.ID, class, prefix, end, false, func(key, _ []byte) bool {
			keys = append(keys, bytes.Clone(key))
			return len(keys) <= fewKeys
		})
		if err != nil {
			return err
		}
	}
	_ = b.Each(func(w wire.Write) error { // a Batch is well formed
		if w.Class == class && w.Kind == wire.Put && bytes.HasPrefix(w.Key, prefix) {
			keys = append(keys, bytes.Clone(w.Key))
		}
		return nil
	})
	if e.wrote || len(keys) > fewKeys {
		b.DeleteRange(class, prefix, end)
		return nil
	}
	for _, key := range keys {
		b.Delete(class, key)
	}
	return nil
}

// hasAny reports whether the endpoint may have records whose keys begin with prefix. What it has written since it was
// loaded need not be committed yet.
func (e *Endpoint) hasAny(class wire.Class, prefix []byte) (some bool, err error) {
	if e.wrote {
		return true, nil
	}
	err = e.shard.state().Scan(e.shard.ID, class, prefix, wire.PrefixEnd(prefix), false, func(_, _ []byte) bool {
		some = true
		return false
	})
	return some, err
}
