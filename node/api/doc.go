// Package api defines the boundary between a node's HTTP API and the services that carry out its
// requests. It contains the interfaces that the API handlers call, the types for paginated lists, the
// idempotency keys that make a request safe to repeat, and the kinds of errors with their HTTP status
// codes.
//
// The package has no state and does not implement the services itself.
package api
