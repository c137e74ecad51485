// Package pki authenticates devices that connect with a certificate or a raw public key. It stores each
// tenant's trusted certificates and revocations in the system group (the Raft group that is replicated to
// every node), and caches them in memory.
//
// A certificate's common name identifies the device, and thereby the tenant whose CAs must verify the
// certificate. A raw public key identifies the device through a record that is stored under the key's hash,
// and must equal the device's configured key. In both cases, the device's security mode must match.
//
// Each DTLS session stores a Proof, which records how the device authenticated. Service.CheckProof
// re-evaluates the Proof against the cache for each message.
//
// A CA certificate is public, so uploading it proves nothing. A CA therefore registers devices automatically
// only after the tenant has proven possession of the CA's key, or a platform administrator has approved the
// CA. It does so for only one tenant. Once one tenant has such a proof, the CA admits no new devices for
// other tenants until they have a proof too.
//
// This package does not check that a client has the private key, because node/transport/dtls has already done
// that.
//
// The code in ca.go and ca_keypair.go manages the certificate authorities that a cluster operates: one for the cluster's own
// servers, and optionally one per tenant for that tenant's devices. The authorities are stored as
// definitions in the system group, with encrypted keys, so every node can issue certificates. This
// package does not decide who receives a certificate or which certificates the servers trust.
//
// The code in watch*.go counts the devices that use each trusted CA, and raises alarms before certificates
// expire.
//
//	contact records ─▶ a count at each shard's leader ─▶ Usage ─┐
//	trusted CAs, and the servers' certificates ─────────────────┴▶ Findings ─▶ alarms, doctor
//
// The package stores nothing except the alarms. It knows the certificate of a device's newest session with
// the LwM2M server, unless the server has ended that session. Nothing is counted for a tenant that has no trusted CA.
//
// The code in servercerts*.go manages the certificates that the LwM2M server and the bootstrap server present
// to devices. The cluster generates a certificate for each server when one is first needed, and an
// operator may add others. The certificates are stored as definitions of the management tenant, with
// encrypted keys, so all nodes present the same certificates.
//
// Devices may have pinned a certificate. A new certificate therefore never replaces a valid older one
// unless an operator requests it.
package pki
