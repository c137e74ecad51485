// Package firmware is the update of one device by LwM2M object 5, 33629 or 9, as a
// pure state machine.
//
//	PLANNED ─▶ CHECK ─▶ PUSH or PULL ─▶ READY ─▶ INSTALL ─▶ PROBATION ─▶ DONE
//	           │ ▲ ▲         │            ▲         │
//	           ▼ │ └─ RETRY ◀┘            └ put off ┘       from any: FAILED
//	          RESET                                 before INSTALL: CANCELLED
//
// The owner of a Job calls Next whenever the device listens and no request is
// under way, and Handle with whatever happens. It stores the job before a
// request leaves. The record is all the state there is, so any node can go on.
//
// Three rules make it safe with real clients:
//
//   - A notification is a hint. Every decision follows a Read of /5/0.
//   - A transfer begins only in state 0, and after a reset if a push broke off.
//     Execute follows only a transfer that this job began and completed, and in
//     which the device cannot have lost its place (resume.go).
//   - A write whose answer is missing goes out again as the same datagram. Where
//     the device cannot recognise that any more, the job reads first.
//
// A job may have a list of firmware, components and packages (list.go). Their paths, states and
// results are put into the terms of object 5 (target.go).
//
// The record is described in docs/formats/firmware-job.md.
package firmware
