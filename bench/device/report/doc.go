// Package report decides when a simulated device sends notifications, based on its observations and their notification
// attributes (OMA Core 5.1.2, 6.4).
//
//	sample or write ──▶ condition (any change; gt, lt, st, edge) ──yes──▶ pending
//	                                                                        │
//	           pmax is over ──▶ Due ◀── pmin is over ───────────────────────┘
//
// It is given values and times and returns decisions; sending is for
// bench/device.
package report
