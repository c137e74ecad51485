package fleet

import (
	"context"
	"maps"
	"slices"
	"sync"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/service/groups"
)

// PlanDeletion implements api.Inventory. It follows the rules of [Fleet.deleteTree], one level of children at a time.
func (f *Fleet) PlanDeletion(ctx context.Context, objects []ids.Object, c api.Cascade) ([]api.DeletedObject, error) {
	p := &deletionPlanner{fleet: f, cascade: c, found: map[ids.Object]api.DeletedObject{}}
	level := objects
	for len(level) > 0 {
		p.next, p.children = nil, nil
		err := f.changeAll(ctx, level, p.visit)
		if err == nil {
			err = f.changeAll(ctx, distinctIDs(p.children), p.judgeChild)
		}
		if err != nil {
			return nil, err
		}
		level = slices.DeleteFunc(distinctIDs(p.next), p.has)
	}
	var all []api.DeletedObject
	for _, id := range slices.Sorted(maps.Keys(p.found)) {
		all = append(all, p.found[id])
	}
	return all, nil
}

func distinctIDs(list []ids.Object) []ids.Object {
	return slices.Compact(slices.Sorted(slices.Values(list)))
}

// deletionPlanner holds the state of one call of PlanDeletion.
type deletionPlanner struct {
	fleet   *Fleet
	cascade api.Cascade

	mu       sync.Mutex // guards the fields below
	found    map[ids.Object]api.DeletedObject
	children []ids.Object // of the current level; they are deleted unless another parent keeps them
	next     []ids.Object // the next level
}

func (p *deletionPlanner) has(id ids.Object) bool {
	_, found := p.found[id]
	return found
}

// visit adds an object to the plan, and notes what may go with it.
func (p *deletionPlanner) visit(id ids.Object) error {
	v := p.fleet.request()
	object, found, err := v.describeForDeletion(id)
	if err != nil || !found {
		return err
	}
	var endDevices, children []ids.Object
	if !p.cascade.KeepChildren {
		endDevices, err = p.fleet.EndDeviceIDs(id)
	}
	if err == nil && p.cascade.Children {
		children, err = v.graph().Children(id)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.found[id] = object
	p.next = append(p.next, endDevices...)
	p.children = append(p.children, children...)
	return err
}

// judgeChild adds a child to the next level if the cascade is forced, or if it deletes all of the child's parents.
func (p *deletionPlanner) judgeChild(child ids.Object) error {
	parents, err := p.fleet.request().graph().Parents(child)
	p.mu.Lock()
	defer p.mu.Unlock()
	isKept := len(parents) == 0 || slices.ContainsFunc(parents, func(l groups.Link) bool { return !p.has(l.Other) })
	if p.cascade.Force || !isKept {
		p.next = append(p.next, child)
	}
	return err
}

func (v view) describeForDeletion(id ids.Object) (object api.DeletedObject, found bool, err error) {
	r, found, err := v.records(id.Endpoint())
	if err != nil {
		return object, false, err
	}
	if found {
		return api.DeletedObject{ID: id, Name: r.Record.Name, IsDevice: true, IsReplaced: r.Record.Replacement().Next.Device != 0}, true, nil
	}
	m, found, err := v.other(id)
	return api.DeletedObject{ID: id, Name: m.Name, IsDevice: m.Has("c8y_IsDevice"), IsGroup: m.Has(isGroup)}, found, err
}
