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
//
// The code in sso*.go signs users in through an OpenID Connect provider, using the authorization code flow with
// PKCE (OpenID Connect Core 1.0 section 3.1, RFC 7636).
//
// Begin returns the provider's authorization URL and an Attempt, which the browser stores until it is
// redirected back. Any node can therefore Finish a sign-in that another node began. The operator maps
// the provider's groups to a tenant and roles. The package stores none of the provider's tokens, and
// does not contact the provider between sign-ins.
//
// The code in factor*.go has the rules for the second factor of a user and for the login policy of a tenant, together with
// their part of the API. It reads no clock and stores nothing; package node/service/login does both.
//
// The code in oidc*.go knows whose the bearer tokens of an OpenID Connect provider are: JWTs
// that it signed for this server's audience (OpenID Connect Core 1.0 section 3.1.3.7).
// Which tenant and user are meant two of their claims say. It decides nothing of what
// they may do, and makes no users.
//
// The provider is asked for its keys when the first token comes, when they are five minutes
// old, and when a token is signed by none of them; but never twice in ten seconds. If it does
// not answer for an hour, nobody logs in by its tokens; everybody else does.
//
// The code in signin_browser.go and signin.go manages the sessions of browsers. A session is a token in the system group, so it is
// valid on every node and survives restarts until it is ended. The browser stores the token in a cookie
// that scripts cannot read. A request that changes data must also carry an XSRF token, which proves
// that one of the server's own pages sent the request.
package login
