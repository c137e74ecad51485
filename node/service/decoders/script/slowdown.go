//go:build !race

package script

// slowdown multiplies the default CPU time limit. It is 1 except in a build with the race detector.
const slowdown = 1
