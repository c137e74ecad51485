// Package certs creates and loads the credentials with which the nodes of a cluster authenticate each other: a
// private CA, a certificate for each node, and a shared key for gossip and datagrams. The CA's key is needed only
// to issue certificates, and belongs on no node.
//
//	Init ──▶ ca.crt  ca.key  cluster.key
//	Issue ─▶ node.crt  node.key  ca.crt ──▶ LoadIdentity ──▶ cluster/stream
//	         cluster.key ──▶ LoadClusterKeys ──▶ cluster/members, cluster/link
//
// Keys are ECDSA keys on P-256. Files that contain a secret have the mode 0600, and are rejected if other users may
// read them. No error contains a key. There are no revocation lists. If a node's key is lost, the operator creates
// a new CA, gives the nodes both CAs during the change (ca.crt may hold several), and issues new certificates.
package certs
