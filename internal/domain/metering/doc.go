// Package metering computes a meter's consumption per day or month from its readings (docs/consumption.md). It
// has no clock and no I/O.
//
// A [Plan] holds the rules and the periods of a query, and a [Meter] applies a Plan to the readings of one device.
// Their times are Unix milliseconds.
//
//  1. Each reading gets the time for which it counts (readings.go). Only the meter's time in service counts (service.go).
//  2. Readings with which a total leaves its course and then returns to it are ignored (detours.go).
//  3. The steps between the remaining readings are compared with the meter's own pattern (steps.go, pattern.go).
//     A shifted decimal point and a reversed direction do not become that pattern (shifts.go, reversals.go).
//  4. Each step is booked in the period in which it ends (meter.go).
//
// Nothing is interpolated: whatever is missing or doubtful becomes one of the [Flags] of the result.
//
// # Periods
//
// A period excludes its start and includes its end, because a meter reports what it has counted up to the time of the
// reading.
//
// Periods are the days or months of a time zone ([CalendarPeriod]). A day begins at its first local instant. That is
// not always midnight: where the clocks jump from 00:00 to 01:00, the day begins at 01:00, and where midnight occurs
// twice, the day begins at the first one.
//
// # Meters with little history
//
// A meter is mostly idle if it has counted on fewer than 14 days, and on at most half of the days with readings,
// within 30 days on each side of a reading. Such rare steps may all be faults, so they justify no more than the small
// amount per day (scale.go), which is 1000 for an unknown unit. If the meter has counted on at least 14 days of the
// 400 days before the range, its usual day is at least the median of those days. A step that exceeds both the small
// amount and a tenth of the total never becomes a usual step.
//
// # Running totals
//
// A [CounterState] interprets the readings of a running total, such as that of a water meter. It does not sort them. A
// total only increases, so a reading that is lower than the previous reading never means negative consumption. Each
// such decrease has one of three explanations:
//
//	990, 15 (rolls over at 1000)   CounterRollover    the increase is 25
//	100, 0, 110                    CounterDiscarded   the 0 was a glitch, and the increase is 10
//	130, 5, 25                     CounterReset       the fall counts as nothing, and the increase is 20
//
// Only later readings tell a glitch from a reset. Until then, the lower reading is suspect. So are a spike, a rollover
// to exactly 0, and a jump back to a level that the total had before an assumed reset.
//
// One rule resolves all of them: a reading continues from the highest recent reading that does not exceed it, and the
// other suspect readings were glitches. If it continues from a suspect reading, that reading was real, and so was the
// rise that led to it. Such a rise is reported late, and is called a burst:
//
//	2, 5000, 3                     CounterDiscarded   the 5000 was a glitch, and the increase is 1
//	2, 5000, 5000                  a burst            the increase is 4998
//	2, 5000, 0, 5001               a burst            the 0 was a glitch, and the increase is 4999
//	990, 0, 5 (rolls over at 1000) a burst            the 0 was a rollover, and the increase is 15
package metering
