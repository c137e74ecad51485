// Package rollout decides how a change is rolled out to many devices: which wave each device is in,
// when the next wave opens, which device may proceed now, and when the campaign must pause. The package
// is pure: it reads no clock, starts no goroutine and performs no I/O. It also defines the paths and
// JSON types that the HTTP API, the command line and the web interface share.
//
//	Plan ─▶ waves ─▶ Target of each device ─▶ Tally ─▶ Course: stop rule, gate, end
//	                                            └────▶ Ledger: permits within the limits
//
// The comments use these terms:
//
//   - The canary is wave 0, the small group of devices that receives the change first.
//   - A gate is the condition that a wave must meet before the next wave opens.
//   - A bad device has failed, has fallen silent, or is waiting for a retry. The stop rule pauses a
//     campaign that has too many bad devices, but ignores devices that were set aside.
//   - A permit is the short-lived permission that a device needs to start a transfer or to install.
//   - A slot is one of the concurrent transfers that Limits.Running allows. A place is one of the
//     unconfirmed installations that Limits.Unheard allows.
//
// Package campaigns stores and runs campaigns. docs/campaigns.md is the manual.
package rollout
