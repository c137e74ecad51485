// Package keyring decides which of a device's pre-shared keys are valid while they are being rotated. It is a pure state
// machine, and treats the encrypted keys as opaque bytes.
//
// A device has one Account at the LwM2M server and one at the bootstrap server. The newest key of each account is stored
// elsewhere, and makes this progress:
//
//	Waiting ── a bootstrap begins ──▶ Offered ── it succeeds ──▶ Delivered ── a handshake ──▶ InUse
//
// From Offered on, the device may be holding the key. Such a key stays valid until the device uses a newer one, or an
// operator ends it. Only an operator ends a bootstrap key, because it is the device's last way back.
//
// The code in claim*.go decides to whom a PSK identity belongs, over all shards and
// tenants: at most one endpoint at a time. A claim lies in the shard of the
// identity's own hash, the credentials in that of the endpoint, and no write
// covers both. So the claim is reserved first, then the endpoint is changed,
// and then the claim is settled by what the endpoint has come to:
//
//	      reserve                    endpoint has it: settle
//	none ────────▶ reserved until t ────────────────────────▶ confirmed
//	  ▲                │   ▲                                      │
//	  │    settle      │   └──────────── reserve ─────────────────┤
//	  └────────────────┴──────────────────────────────────────────┘
//	            endpoint has it not: settle, or another's reserve
//
// It promises that an endpoint whose credentials name an identity has the claim
// on it, whatever step a crash falls between, as long as nobody changes an
// endpoint's credentials after his reservation has run out. Whether the endpoint
// "has it", the caller reads from its credentials and says. Nothing here reads a
// clock or a store.
//
// The code in plainbootstrap*.go decides when the bootstrap server gives a device's secrets to a client that has not authenticated.
// Such a client only has to name the endpoint, so the server serves it only while the device needs it:
//
//	open ── the device uses its key ──▶ open for RetryTime ──▶ closed
//	  ▲                                                          │
//	  └──── a bootstrap begins ◀──── an operator allows it ◀─────┘
//
// The use of a key is derived from records that the device has anyway, so the Gate itself holds only the operator's
// decisions and the time of the last disclosure. The package is pure: it reads no clock and does not access the store.
package keyring
