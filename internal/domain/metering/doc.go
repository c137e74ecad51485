// Package metering computes a meter's consumption per day or month from its readings (docs/consumption.md).
//
// A [Plan] holds the rules and the periods of a query, and a [Meter] applies a Plan to the readings of one device.
// A period excludes its start and includes its end, because a meter reports what it has counted up to the time of
// the reading. Nothing is interpolated: gaps, resets and rollovers become [Flags] of the result.
//
// The package has no clock and no I/O, and it does not sort readings. Times are Unix milliseconds.
package metering
