package lifecycletest

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Only release 0.7.0 has written interim gates. This one belongs to an earlier device with the name, so it has no effect.
var _ = addFixture(fixture{name: "interim gates", plant: func(w *world, put func(ids.Shard, wire.Class, string, string)) {
	for _, p := range w.all() {
		d := p.device("bootstrapped")
		put(ids.Shards(shards).OfObject(d.ID), wire.ClassMeta, "plain gate "+d.key(), "outdated")
	}
}})

// Only the nodes of a cluster write these records, and a node that is alone does not read them.
var _ = addFixture(fixture{name: "membership", plant: func(_ *world, put func(ids.Shard, wire.Class, string, string)) {
	for _, key := range []string{"n12345678", "topology", "outages", "rebuild", "differing"} {
		put(ids.System, wire.ClassMeta, key, "of the old cluster")
	}
}})

// These records exist only after an interruption, a form on the pages, or a backup by the command line.
var _ = addFixture(fixture{name: "bookkeeping", plant: func(_ *world, put func(ids.Shard, wire.Class, string, string)) {
	put(0, wire.ClassMeta, "maintenance retired-task", "\x01position")
	put(ids.System, wire.ClassMeta, "forms account", "\x01")
	put(ids.System, wire.ClassMeta, "backup destinations", "\x01[]")
}})
