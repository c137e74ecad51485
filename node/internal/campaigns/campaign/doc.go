// Package campaign decides how a change reaches many devices: in which waves, when the next one
// opens, which device may go on now, and when to pause. It is pure: it has no clock, goroutine or
// I/O. It also has the paths and JSON types that routes, commands and pages share.
//
//	Plan ─▶ waves ─▶ Target of each device ─▶ Tally ─▶ Course: stop rule, gate, end
//	                                            └────▶ Ledger: permits within the limits
//
// Package driver stores campaigns and drives them. docs/campaigns.md is the manual.
package campaign
