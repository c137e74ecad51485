// Package api defines the boundary between a node's HTTP API and the services that carry out its
// requests. It contains the interfaces that the API handlers call, the types for paginated lists, the
// idempotency keys that make a request safe to repeat, and the kinds of errors with their HTTP status
// codes.
//
// The package has no state and does not implement the services itself.
//
// The code in configcheck.go and configcheck_effects.go defines the API route that tells what a change of a tenant's configuration would do, without
// making the change. The route covers only what a client cannot work out by itself, such as the node's settings,
// stored secrets and waiting data.
//
// The code in expiry.go reads and checks the times at which users want their operations to expire. The endpoint enforces them.
package api
