//go:build !race

package script

// deepCalls is close to the bound of nested calls.
const deepCalls = "950"
