// Package observework keeps the observations and notification attributes of one device as the server wants them. It is
// the only code that changes these lists, and the marks that describe the last notification of each observation.
//
// The work has two halves. The first half only edits the device's records, and sets Pending on every observation and
// every entry of attributes for which the device needs a request. The second half, [Work.Next], sends these requests
// one at a time, and records how each of them ends:
//
//	automatic observations (plan.go) ──┐
//	Register (work.go) ────────────────┼─▶ Pending ── Next ──▶ accepted
//	quiet observation (renewal.go) ────┘      ▲         │
//	                                          └─ pause ─┴─ rejected (refusals.go)
//
// An observation that the plan has made is Auto, and ends when the plan drops it. A user's commands make and cancel the
// other observations (commands.go). Such a command is sent as an operation, and this package only records its outcome.
//
// The package does not acknowledge notifications, fetch their remaining blocks or store their values. The endpoint does
// that, after asking this package whether a notification is new (notification.go).
//
// The stored state is split between two records. The marks are in the contact record, which is always in memory.
// Everything else is in the registration record, which most messages must not read: see Records.Record.
//
// # Automatic observations
//
// [AutoPlan] decides which observations cover the resources that the device type marks for automatic observation. It is
// a pure function of the marked resources and of the device's [AutoHistory], which records the rejected requests. It
// covers several resources with one observation where possible, splits an observation that the device rejects, and
// merges observations when the device has no capacity for more. [Explain] reports the outcome for each marked resource.
//
// Small clients have limits that they do not announce. Zephyr and Anjay Lite support ten observations, and respond to
// the next one with 5.00. Zephyr also responds with 5.00 if the values do not fit into 30 records. Other clients can
// only observe single resources.
//
// The plan does not use Observe-Composite to save room, because Anjay Lite uses up one observation for each path of a
// composite observation. It cancels a replaced observation only after the new one works, unless the device needs the
// room. If a device rejects attributes, the server tries only those of LwM2M 1.0, and then only pmin and pmax.
package observework
