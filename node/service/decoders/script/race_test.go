//go:build race

package script

// deepCalls is smaller, because the race detector makes frames larger.
const deepCalls = "100"
