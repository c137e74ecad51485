// Package maintenance paces the work that a node does on its stored data in the background: packing, expiry,
// thinning, sweeps, backups and the scrub.
//
// A [Task] is one kind of such work, and a pass is one run of a task over one shard. A pass is an ordinary
// loop that calls [Pause] or [Checkpoint] after each step of a few milliseconds. All passes of a node share
// one [Pacer], which gives each [Class] a share of the time that depends on the [Pressure] from devices.
// Checkpoint also stores how far the pass has come, so that the shard's next leader continues from there.
//
// A pass travels in the context. With any other context, the same code runs without pauses from the
// beginning, as is wanted when a user waits for it. owner.Door.NewMaintenance schedules the passes.
package maintenance
