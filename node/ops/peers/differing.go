package peers

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/ops/health"
)

// differing lists the replicas that differ from the others, by the IDs of their nodes. The system group stores it,
// so that such a replica is not forgotten while its node is down.
type differing map[string][]health.Diverged

var differingKey = []byte("differing")

func (p *Peers) readDiffering() error {
	var stored differing
	value, found, err := p.o.State.Get(ids.System, wire.ClassMeta, differingKey, nil)
	if found {
		err = json.Unmarshal(value, &stored)
	}
	if err != nil {
		return fmt.Errorf("cannot read the list of differing replicas: %w", err)
	}
	p.health.differing.Store(&stored)
	return nil
}

func (p *Peers) storedDiffering() differing {
	if stored := p.health.differing.Load(); stored != nil {
		return *stored
	}
	return nil
}

// putDiffering adds the list to a batch if the reports have changed it.
func (p *Peers) putDiffering(b *wire.Batch) {
	stored := p.storedDiffering()
	next := differing{}
	model := p.Health()
	for _, member := range p.Members() {
		list := stored[member.ID.String()]
		if r := model.Reports[member.ID]; r.Sequence > 0 {
			list = r.Diverged
		}
		if len(list) > 0 {
			next[member.ID.String()] = list
		}
	}
	if !maps.EqualFunc(stored, next, slices.Equal) {
		value, _ := json.Marshal(next) // the list is always valid
		b.Put(wire.ClassMeta, differingKey, value)
	}
}

func (p *Peers) absentWithDiffering(model health.Model) (absent []health.Report) {
	for _, member := range p.Members() {
		if list := p.storedDiffering()[member.ID.String()]; len(list) > 0 && model.Reports[member.ID].Sequence == 0 {
			absent = append(absent, health.Report{Node: member.ID, Name: member.Name, Condition: health.Condition{Diverged: list}})
		}
	}
	return absent
}
