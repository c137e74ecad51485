// Package renewal detects observations that a device may have lost, and decides when the server renews
// them.
//
// A device can lose an observation without telling the server. For example, Anjay drops an observation
// whose notification it cannot send, and may then reconnect without a Register. There are four signs
// of such a loss:
//
//   - a full DTLS handshake that is followed by neither a Register nor a notification;
//   - a server restart, if the DTLS session has a Connection ID and therefore continues without a
//     handshake;
//   - the restore of a backup, or a notification with an unknown token after a server restart;
//   - no notification for twice the maximum period (pmax) while the device was awake.
//
// None of these signs is proof. Zephyr performs a handshake at each wake-up but keeps its observations,
// and some devices ignore pmax. A renewal costs the device energy, and the response does not show
// whether the device still had the observation. A sign therefore only starts a short wait, which any
// notification ends:
//
//	confirmed ── sign ──▶ quiet ── wait and pause are over ──▶ renewing
//	    ▲                   │                                     │
//	    └── notification ───┴────── notification or response ─────┘
//
// From the third renewal on, each renewal is preceded by a growing pause. The pause is shortened or
// skipped if a loss is likely, which is the case after a server restart, when a device that has
// respected its pmax for many periods stops notifying, and when a device keeps using the session of its
// handshake for a long time.
//
// A handshake in the state "renewing" has the unanswered request repeated, with a backoff of its own.
//
// The package uses no clock and performs no I/O. It stores times in whole seconds.
package renewal
