// Package trust decides which devices with a certificate or a raw public key get in. It keeps each
// tenant's trusted certificates and revocations in the system group, and a copy of them in memory.
//
//	certificate ─▶ CN ─▶ endpoint ─▶ its tenant ─▶ that tenant's CAs ─▶ the endpoint's mode ─▶ Proof
//	raw key ─▶ claim on its hash ─▶ endpoint ─▶ the endpoint's mode and key ─▶ Proof
//
// A session stores its Proof, and Service.CheckProof judges it again at each message, from memory.
//
// A CA certificate is public, so uploading one shows nothing. It registers devices only after a proof
// of possession or a platform-admin's approval, and for one tenant. Once a tenant has that proof,
// the copies of other tenants open no further devices until they have one too.
//
// The package does not check that a client has the private key: node/dtlsfront has done that before.
package trust
