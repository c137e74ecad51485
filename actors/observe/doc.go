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
//
// # The usual interval
//
// The usual interval is about the longest recent gap between two notifications. It is known from the second notification
// on, and survives restarts and Registers, but not a De-register. A working observation is expected to notify within one
// and a half intervals plus one second, which is called the expected gap. A pmax is disregarded if the usual interval is
// more than three times as long, for example because the device sleeps through it.
//
// # When a renewal is sent
//
// A message from the device may be its first after a sleep or an outage, so the device gets time to notify. The renewal
// is sent when both the tolerated silence and this wait are over:
//
//   - A listening device needs no message. Its renewal waits for up to 30 seconds, and for at least the expected gap
//     after a change of leader. Each shard starts at most 20 such renewals per second.
//   - For another device that never sleeps, the first message after 1.25 intervals of silence starts a wait of the
//     expected gap, but of at most an hour.
//   - For a sleeping device, the wait starts with the first message that arrives when at most a third of the awake time
//     remains of the tolerated silence. It lasts for the expected gap, limited to the awake time, or for up to 3 seconds
//     if the interval is longer than the awake time. If the wait ends after the first third of the awake time, the
//     request follows the device's next message.
//   - An observation without a usual interval is renewed at the first message after seven quiet days.
//   - After twice the pmax, a device that never sleeps gets until its next message, but at most 15 minutes. A sleeping
//     device gets twice the pmax from its next message, but at most the awake time.
//
// For an end device, the messages of its gateway count. While the disk is full, the server accepts no notifications, so
// a message starts no wait.
//
// # What a renewal proves
//
// A loss is proven if two notifications follow the renewal, each within the expected gap, and the observation has a
// pmax, regular gaps, or an interval of at most 5 minutes. The observation then gets two renewals of its allowance of
// four back, and the device's other quiet observations are renewed. If the value changes rarely and irregularly, the
// loss is only probable, and the other observations are renewed within their allowance. If no notification follows,
// the server tries once more after four times the tolerated silence, and then every seven days.
//
// # Hints
//
// After a hint, each observation that sends no notification within [RenewalGrace] is renewed. A full handshake without a
// Register uses the allowance, because the Zephyr client makes one at every wake-up and keeps its observations.
// Handshakes and probable losses can use only two of the four renewals. The hints that follow a restart, a change of
// leader or a restore normally need no allowance (renewal_hints.go).
//
// # Unanswered renewals
//
// An unanswered renewal stays pending, and is sent again at the device's next message. For a device that never sleeps,
// it is also repeated after a handshake (renewal_repetition.go), after a restart of the node, after an acknowledged
// request has timed out, and after a pause of one minute to one hour that grows with the device's silence. Repetitions
// do not count as renewals. After three unanswered attempts, the server tries only once an hour.
package observe
