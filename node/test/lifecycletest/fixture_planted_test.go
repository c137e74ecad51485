package lifecycletest

import (
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/ops/backup"
	"dormouse/persistence/seal"
)

// Only release 0.7.0 has written interim gates. This one belongs to an earlier device with the name, so it has no effect.
var _ = addFixture(fixture{name: "interim gates", plant: func(p *planting) {
	for _, party := range p.all() {
		d := party.device("bootstrapped")
		p.put(d.shard(), wire.ClassMeta, "plain gate "+d.key(), "outdated")
	}
}})

var _ = addFixture(fixture{name: "seal check of the first release", plant: func(p *planting) {
	sealed := must[*seal.Ring](p.t)(seal.Parse(sealKey)).Seal(nil, nil, []byte(backup.SealCheckKey))
	p.put(0, wire.ClassMeta, backup.SealCheckKey, string(wire.AppendText(nil, string(sealed))))
}})

// Only the nodes of a cluster write these records, and a node that is alone does not read them.
var _ = addFixture(fixture{name: "membership", plant: func(p *planting) {
	for _, key := range []string{"n12345678", "topology", "outages", "rebuild", "differing"} {
		p.put(ids.System, wire.ClassMeta, key, "of the old cluster")
	}
}})

// These records exist only after an interruption, a form on the pages, an earlier restore, or a backup by the command line.
var _ = addFixture(fixture{name: "bookkeeping", plant: func(p *planting) {
	p.put(0, wire.ClassMeta, "maintenance retired-task", "\x01position")
	p.put(ids.System, wire.ClassMeta, "reminder "+access.Management+"\x00\x00\x00\x00\x00\x00\x00\x00\x01", "\x01{}")
	p.put(ids.System, wire.ClassMeta, "forms account", "\x01")
	backup.PutRestored(p.batch(ids.System), p.state.time.Add(-90*day))
	p.put(ids.System, wire.ClassMeta, "backup destinations", "\x01[]")
}})

// The device has come from the other tenant, and the node has stopped before the last step of that move.
var _ = addFixture(fixture{
	name: "interrupted move",
	party: func(v *visit) { // this also gives both tenants a number in the shard
		v.post(platform.EventsPath, `{%s,"type":"door","text":"Opened"}`, sourceAndTime(v.addDevice("arrived", ""), time.Hour))
	},
	plant: func(p *planting) {
		for _, party := range p.all() {
			d := party.device("arrived")
			from := map[string]string{homeTenant: otherTenant, otherTenant: homeTenant}[party.Tenant]
			number, found, err := history.TenantOf(p.store, d.shard(), from)
			if err != nil || !found {
				p.t.Fatalf("The tenant %s has no history in shard %d: %v", from, d.shard(), err)
			}
			place := history.Place{Tenant: number, Device: d.ID}
			place.PutTransfer(history.Transfer{Device: d.ID, From: from, To: party.Tenant, Retention: "{}"}, p.batch(d.shard()))
		}
	},
})
