// Package login lets people and programs in, and keeps who may do what: tenants,
// users, tokens and the audit of their changes, in the system group, which every
// node has.
//
//	Login    Authorization ─▶ lock? ─▶ user and tenant, read here ─▶ verified before? else Argon2id ─▶ Principal
//	changes  Principal ─▶ node/core/system ─▶ may he? ─▶ turn: read, decide, propose the record and its audit entry in one batch
//
// All may be called at every node. One change at a time is decided, and the next one when
// the fate of the one before is known.
//
// It promises that a change is visible with its audit entry or not at all; that a user
// who was removed, disabled or given another password is out at every node from the next
// request on (see AwaitCurrent), remembered passwords included; that an unknown name is answered as a
// known one with a wrong password, after the same work; and that no password, token or
// hash is in an error, a log or an audit entry. A tenant's users, tokens and audit are
// reached by who acts in that tenant: no method takes the name of another.
package login
