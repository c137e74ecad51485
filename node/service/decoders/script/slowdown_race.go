//go:build race

package script

// slowdown multiplies the default CPU time limit. With the race detector, even a trivial script takes about
// 200 ms, so the usual limit would stop scripts at random.
const slowdown = 10
