// Package nightlytest measures a schedule of recurring commands on a real node with a large fleet. It consists of
// BenchmarkNightly, which "make nightly" runs.
//
// The benchmark starts the 365 runs of a year by hand. The last 35 of them select the whole fleet, and the earlier ones a
// single device, because nothing but the counts of such old runs remains. After the start of each full run, nine devices
// in ten wake up, and the run must succeed for all of those. The lists are timed after the first run of the whole fleet,
// after its thirtieth, and at the end.
package nightlytest
