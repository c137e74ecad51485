// Package observe holds what an endpoint's server observes: the set of
// observations with their tokens, their stored form, and what was last heard
// of each. It promises that an observation is found by its token and by its
// set of paths in any order. When to send what is the endpoint's affair.
//
// The code in renewal*.go detects observations that a device may have lost, and decides when the server renews them.
//
// A device can lose an observation without telling the server. There is one rule for all causes: if the device is heard,
// but an observation has been quiet for much longer than is usual for it, the observation is renewed (silence.go). What
// is usual is learned from the notifications (pace.go), or given by the maximum period, pmax.
//
//	confirmed ── silence or hint ──▶ suspected ── wait is over, allowance is left ──▶ renewing
//	    ▲                                │                                               │
//	    └───────── notification ─────────┴─────────── notification or response ──────────┘
//
// A renewal costs the device energy, and the response does not show whether the device still had the observation. The
// notifications that follow show it. If they return at their usual pace, the loss is proven. Otherwise the silence was a
// pause, which counts as usual from then on, and the renewal has used up part of a small allowance.
//
// A device that is known to listen need not be heard first (listening.go).
//
// A hint, such as a DTLS handshake, only brings a renewal forward (hints.go).
//
// The package uses no clock and performs no I/O. It stores times in whole seconds.
package observe
