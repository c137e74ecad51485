// Package pki manages the certificates with which devices and the server authenticate each other. Its records are
// in the system group (the Raft group that is replicated to every node), where private keys are stored encrypted.
//
// # Authenticating devices
//
// [Service] authenticates devices that connect with a certificate or a raw public key. It stores each tenant's
// trusted certificates and revocations, and caches them in memory. It does not check that a client has the private
// key, because node/transport/dtls has already done that.
//
// A certificate's common name identifies the device, and thereby the tenant whose CAs must verify the certificate.
// A raw public key identifies the device through a record that is stored under the key's hash, and must equal the
// device's configured key. In both cases, the device's security mode must match.
//
// Each DTLS session stores a [Proof], which records how the device authenticated. [Service.CheckProof] re-evaluates
// the Proof against the cache for each message.
//
// A CA certificate is public, so uploading it proves nothing. A CA therefore registers devices automatically only
// after the tenant has proven possession of the CA's key, or a platform administrator has approved the CA. It does
// so for only one tenant. Once one tenant has such a proof, the CA admits no new devices for other tenants until
// they have a proof too.
//
// [TLSClients] admits the devices that connect with CoAP over TLS, and [WeakKeys] remembers those whose last
// handshake with this node used a short RSA key.
//
// # The cluster's own CAs
//
// [AuthorityStore] manages the certificate authorities that the cluster operates: one for its own servers, and
// optionally one per tenant for that tenant's devices. Every node can issue certificates. The store does not decide
// who receives a certificate or which certificates the servers trust.
//
// # Server certificates
//
// [ServerCertificates] manages the certificates that the LwM2M server and the bootstrap server present to devices.
// The cluster generates a certificate for each server when one is first needed, and an operator may add others.
// They are stored as definitions of the management tenant, so all nodes present the same certificates.
//
// Devices may have pinned a certificate. A new certificate therefore never replaces a valid older one unless an
// operator requests it.
//
// # Usage and expiry
//
// [Watch] counts the devices that use each trusted CA, and raises alarms before certificates expire.
//
//	contact records ─▶ a count at each shard's leader ─▶ Usage ─┐
//	trusted CAs, and the servers' certificates ─────────────────┴▶ Findings ─▶ alarms, doctor
//
// It stores nothing except the alarms. It knows the certificate of a device's newest session with the LwM2M server,
// unless the server has ended that session. Nothing is counted for a tenant that has no trusted CA.
package pki
