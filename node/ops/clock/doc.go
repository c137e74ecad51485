// Package clock protects stored data from a wrong wall clock (docs/disasters.md).
//
// A node cannot tell a clock that has jumped forward from having been switched off. It therefore deletes by a
// stored maintenance time, which follows the wall clock at no more than twice the speed of the node's running time.
// It also keeps an estimate of the true time, which dates new data while the wall clock is far behind, and which
// corrects the dates that a clock far ahead has given once that clock is set right.
//
// The type state makes these decisions without I/O, [Guard] stores them and answers concurrent callers, and
// [Service] shares them with the other nodes. The package does not decide when credentials expire.
//
// # After a jump
//
// Jumps add up until the maintenance time has caught up with them. Beyond 35 days, the node distrusts its clock, and
// scheduled work and the month of the traffic counters follow the estimate. The estimate is too early by the time for
// which the node was stopped. Measurements are therefore moved back without a confirmation only if the clock was more
// than 360 days ahead and the node was not also stopped for more than an hour.
//
// When a clock that was ahead has been corrected:
//
//   - a report that was sent too early is sent again when it is due, and a soak time that began in the future begins
//     again;
//   - monitoring periods, firmware timeouts, profile repairs, silences and registration lifetimes are moved back
//     together with the measurements;
//   - a lock after failed logins that would last for more than a day ends;
//   - a payload that still waits for its decoder service counts as just arrived, so its readings can be dated up to
//     about 20 minutes late.
//
// The creation times of operations and audit entries never go backwards, so later ones show a future date until it is
// reached. While the clock is more than 35 days ahead, they and backups are dated by the maintenance time instead.
package clock
