// Package retention stores the rules that determine how long a tenant keeps the data that its devices
// report, and derives from the rules which data is still visible (telemetry.Kept). It also stores the rules for
// finished operations, which package operationexpiry applies.
//
// Data that matches no rule of its tenant is kept for 400 days. The rules are records of the system
// group, so every node has a copy. Each node reads them again every few seconds.
package retention
