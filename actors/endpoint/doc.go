// Package endpoint implements the server's state machine for one LwM2M client: its registration, awake window,
// observations, operations and last known values.
//
//	Handle(now, event) → effects
//
// It promises that nothing visible leaves before the write that justifies it
// is committed (see Effects), that two calls with the same state, time and
// event give the same effects (randomness comes through Env), and that an
// endpoint that is dropped from memory is rebuilt from its two records. It
// starts no goroutine, takes no lock, and reads only through Env.State. An event during
// which a read fails has no effect.
//
//	           Register                 lifetime over, De-register
//	unknown ───────────▶ registered ───────────────────────────▶ gone
//	                     │  ▲      ▲                               │
//	       request times │  │any   └───────────── Register ────────┘
//	       out, window   ▼  │message
//	       over        asleep
//
// Its records are described in docs/formats/endpoint.md.
package endpoint
