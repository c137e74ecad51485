// Package admin serves the HTTP API of a node. One listener has the REST API, which follows that of Cumulocity IoT,
// and the routes for operators (/livez, /readyz, /servez, /metrics, /version and /debug/pprof).
//
// The package uses the JSON shapes and status codes of Cumulocity IoT, and limits everything that a client sends.
// It responds to a change only after [api.Backend] has reported the change as durable, and it leaves all decisions
// about devices to the Backend.
//
//	request ──▶ admission (Host, Origin, in flight) ──▶ login ──▶ resource (method, permission) ──▶ parse ──▶ Backend
//	                                                                        │                            │
//	answer  ◀───────────── JSON shape, links ◀──────────────────────────────┴──── refusal → status ◀─────┘
//
// Only /livez, /readyz, /servez and /version are served without a login. A route cannot be declared without saying
// who may call it.
package admin
