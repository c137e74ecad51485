// Package api defines the types, interfaces and errors that a node's HTTP API shares with the services that carry out
// its requests. It has no state and does not implement the services itself.
//
//   - [Backend] and the other interfaces are what the API handlers call.
//   - [Page] and [List] describe paginated lists.
//   - An [IdempotencyKey] makes a request safe to repeat.
//   - [Refuse] and the Err values give errors their kinds, which determine the HTTP status codes.
//   - [ParseExpiry] reads and checks the time at which a user wants an operation to expire. The endpoint enforces it.
//
// # Checking a change of configuration
//
// The route [ConfigCheckPath] tells what a change of a tenant's configuration would do, without making the change. It
// covers only what a client cannot work out by itself, such as the node's settings, stored secrets and waiting data.
package api
