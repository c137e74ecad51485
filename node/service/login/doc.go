// Package login authenticates the people and programs that use the server, and manages their accounts: tenants,
// users, tokens and the audit log of their changes. All of these are stored in the system group, which every node
// holds.
//
//	Login    Authorization ─▶ lock? ─▶ user and tenant, read here ─▶ verified before? else Argon2id ─▶ Principal
//	changes  Principal ─▶ node/core/system ─▶ allowed? ─▶ turn: read, decide, propose the record and its audit entry in one batch
//
// The methods of [Service] may be called on any node. Changes are decided one at a time, each after the outcome of
// the previous one is known. The service gives these guarantees:
//
//   - A change becomes visible together with its audit entry, or not at all.
//   - When a user is removed, disabled or given another password, every node rejects the old login from the next
//     request on, even if the node has cached the password (see [Service.AwaitCurrent]).
//   - An unknown name gets the same response as a known name with a wrong password, after the same amount of work.
//   - No password, token or hash appears in an error, a log or an audit entry.
//   - Only a caller who acts in a tenant reaches its users, tokens and audit log. No method takes the name of
//     another tenant.
//
// The [Keeper] creates the first administrator and deletes expired records. The [TenantCache] is a node's copy of
// the facts about tenants that are needed for every message of a device.
//
// # Browser sessions
//
// A session ([BeginSession]) is a token in the system group, so it is valid on every node and survives restarts
// until it is ended. The browser stores the token in a cookie that scripts cannot read. A request that changes data
// must also carry an XSRF token, which proves that one of the server's own pages sent the request.
//
// # Second factors
//
// [Factor] has the rules for a user's second factor, and [Policy] those for a tenant's login policy. Neither reads
// a clock or stores anything; the Service does both. [Factors] is their part of the API.
//
// # Single sign-on
//
// [SSO] signs users in through an OpenID Connect provider, using the authorization code flow with PKCE (OpenID
// Connect Core 1.0 section 3.1, RFC 7636).
//
// [SSO.Begin] returns the provider's authorization URL and an [SSOAttempt], which the browser stores until it is
// redirected back. Any node can therefore finish a sign-in that another node began. The operator maps the
// provider's groups to a tenant and roles. SSO stores none of the provider's tokens, and does not contact the
// provider between sign-ins.
//
// # Bearer tokens of a provider
//
// [OIDCVerifier] accepts the JWTs that an OpenID Connect provider has signed for this server's audience (OpenID
// Connect Core 1.0 section 3.1.3.7). Two claims of a token name the tenant and the user. The verifier neither
// decides what the user may do nor creates users.
//
// It fetches the provider's keys when the first token arrives, when the keys are five minutes old, and when a token
// is signed by none of them, but never twice within ten seconds. If the provider does not respond for an hour, its
// tokens are rejected. Other logins are not affected.
package login
