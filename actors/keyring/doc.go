// Package keyring holds the rules for the pre-shared keys of devices: which keys are valid, which device owns a PSK
// identity, and who may fetch the keys. All three are pure state machines, which read no clock and do not access the
// store.
//
// # Valid keys during a rotation
//
// A [Ring] decides which of a device's keys are valid while they are being rotated. It treats the encrypted keys as
// opaque bytes. A device has one [Account] at the LwM2M server and one at the bootstrap server. The newest key of each
// account is stored elsewhere, and makes this [Progress]:
//
//	Waiting ── a bootstrap begins ──▶ Offered ── it succeeds ──▶ Delivered ── a handshake ──▶ InUse
//
// From Offered on, the device may be holding the key. Such a key stays valid until the device uses a newer one, or an
// operator ends it. Only an operator ends a bootstrap key, because it is the device's last way back.
//
// # Claims on identities
//
// A PSK identity belongs to at most one endpoint at a time, across all shards and tenants. The [Claim] that records the
// owner is stored in the shard of the identity's hash, whereas the credentials are stored in the endpoint's shard, and
// no write covers both. The caller therefore first reserves the claim ([Reserve]), then changes the endpoint, and
// finally settles the claim ([Settle]) according to whether the endpoint's credentials now name the identity:
//
//	      reserve                    endpoint has it: settle
//	none ────────▶ reserved until t ────────────────────────▶ confirmed
//	  ▲                │   ▲                                      │
//	  │    settle      │   └──────────── reserve ─────────────────┤
//	  └────────────────┴──────────────────────────────────────────┘
//	            endpoint has it not: settle, or another's reserve
//
// An endpoint whose credentials name an identity always has the claim on it, even after a crash between any two steps,
// provided that no caller changes the credentials after its reservation has expired.
//
// # Bootstrap without authentication
//
// A [PlainGate] decides when the bootstrap server gives a device's secrets to a client that has not authenticated. Such
// a client only has to name the endpoint, so the server serves it only while the device needs it:
//
//	open ── the device uses its key ──▶ open for PlainRetryTime ──▶ closed
//	  ▲                                                               │
//	  └──── a bootstrap begins ◀──── an operator allows it ◀──────────┘
//
// The use of a key is derived from records that the device has anyway, so the gate itself holds only the operator's
// decisions and the time of the last disclosure. Where those records cannot show the use, the gate presumes it: a day
// after sending keys for other servers, after the import of a used key, and after a restore.
package keyring
