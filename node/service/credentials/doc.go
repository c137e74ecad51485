// Package credentials manages the pre-shared keys with which devices authenticate. The HTTP API changes the keys,
// and DTLS handshakes look them up by the identity that a client sends.
//
// # Storing and finding keys
//
// A [Store] finds a device through a claim, which is the record that reserves an identity for one endpoint.
//
//	Keys     identity ─▶ claim, in the identity's shard ─▶ credentials, in the endpoint's ─▶ key
//	Add      reserve the claim ─▶ endpoint.SetCredentials ─▶ settle the claim, and that on the identity before
//	Remove   endpoint.DropCredentials ─▶ settle the claim
//
// A change writes two shards, one after the other. A crash between the two writes leaves a claim whose endpoint
// does not have the identity. Such a claim authenticates nobody, blocks the identity for at most
// keyring.ReserveFor, and is removed by the next sweep.
//
// The store gives these guarantees:
//
//   - An identity never belongs to two endpoints.
//   - Keys are encrypted at rest, and appear in no list, error or log.
//   - An unknown identity takes the same steps as a known one. The only difference is that between reading a record
//     that exists and one that does not: some microseconds, in a handshake whose response waits for a disk sync.
//
// Look-ups are counted and limited by node/transport/dtls, not here.
//
// # Resuming sessions
//
// [SessionFinder] finds the DTLS session that a device wants to resume, on whichever nodes its records are, and
// decides whether the device may still use it. It changes nothing. The endpoint checks the session again when the
// handshake is complete.
//
// # Rotating keys
//
// [RotationService] is the API for rotating and retiring the keys of many devices, and [RotationClient] has the
// sequences of requests that the command line and the web interface share. Package node/service/devicekeys implements
// the API.
//
// A rotation has two steps. First each selected device gets new keys, which wait on the server. Then an ordinary
// campaign sends the command deliverkeys. Package actors/keyring has the rules for one device, and
// docs/leaked-keys.md is the guide.
package credentials
