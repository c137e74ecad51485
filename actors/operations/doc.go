// Package operations defines the operation, which is a stored command for a device, with its states, its results and
// its stored form.
//
//	PENDING ──start──▶ EXECUTING ──answers to all lines──▶ SUCCESSFUL | FAILED
//	   ▲                   │
//	   └──── no answer ────┘   (delivered once: counts against the cap of a wake-up)
//
// The package also decides whether a request that has been sent may be repeated unchanged. It sends nothing and reads
// no clock, and the endpoint decides what is sent next. Create, Save, Move and Delete are the only writers of
// operations and their indexes.
//
// # Times in sentences
//
// The sentences about an operation write a time in one fixed way, so that [SplitTimes] can recover it. Some of the
// sentences are stored, for example the outcome of a firmware update, and others are joined from stored sentences. They
// have no structured form, so SplitTimes must keep recognizing what earlier releases have written.
package operations
