// Package observe holds the state of the server's observations of one device, and detects observations that the device
// has lost. It uses no clock and performs no I/O. Package observework sends the requests.
//
// A [Set] contains the observations with their tokens, and has a stored form. It finds an [Observation] by its token,
// or by its paths in any order. A [Mark] describes the last notification of an observation.
//
// # Renewal
//
// A device can lose an observation without telling the server. There is one rule for all causes: if the device is
// heard, but an observation has been quiet for much longer than is usual for it, the observation is renewed
// (renewal_silence.go). What is usual is learned from the notifications (renewal_pace.go), or given by the maximum
// period, pmax. Each observation has a [RenewalState], which stores times in whole seconds:
//
//	confirmed ── silence or hint ──▶ suspected ── wait is over, allowance is left ──▶ renewing
//	    ▲                                │                                               │
//	    └───────── notification ─────────┴─────────── notification or response ──────────┘
//
// A renewal costs the device energy, and the response does not show whether the device still had the observation. The
// notifications that follow show it. If they return at their usual pace, the loss is proven. Otherwise the silence was
// a pause, which counts as usual from then on, and the renewal has used up part of a small allowance.
//
// A device that is known to listen need not be heard first (renewal_listening.go). A [RenewalHint], such as a DTLS
// handshake, only brings a renewal forward.
package observe
