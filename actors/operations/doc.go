// Package operations holds what an endpoint is asked to do and what became of
// it: the operation with its states, results and stored form, and whether a
// request that went out may be repeated as it was. What goes out next is the
// endpoint's affair; it sends nothing and knows no clock. Create, Save, Move and
// Delete are the only writers of operations and their indexes.
//
//	PENDING ──start──▶ EXECUTING ──answers to all lines──▶ SUCCESSFUL | FAILED
//	   ▲                   │
//	   └──── no answer ────┘   (delivered once: counts against the cap of a wake-up)
//
// The code in text.go defines how the sentences about an operation write a time, and recovers these times.
//
// Some of the sentences are stored, for example the outcome of a firmware update, and others are joined from stored
// sentences. They have no structured form, so [Split] must keep recognizing what earlier releases have written.
package operations
