// Package maintenance paces the work that a node does on its stored data in the background: packing, expiry,
// thinning and sweeps.
//
// A [Task] is one kind of such work, and a pass is one run of a task over one shard. A pass is an ordinary
// loop that calls [Pause] or [Checkpoint] after each step of a few milliseconds. All passes of a node share
// one [Pacer], so together they take a limited share of the time, and less while devices are waiting.
// Checkpoint also stores how far the pass has come, so that the shard's next leader continues from there.
//
// A pass travels in the context. With any other context, the same code runs without pauses from the
// beginning, as is wanted when a user waits for it. owner.Door.NewMaintenance schedules the passes.
package maintenance
