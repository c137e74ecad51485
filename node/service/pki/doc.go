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
package pki
