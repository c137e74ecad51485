// Package nodes provides the steps that all LwM2M payload formats share. It gathers decoded values under a base path,
// converts them to the type that the object model gives, resolves names, numbers and times, and divides a sorted list
// of nodes into the levels of a tree.
//
// It promises that nothing it returns lies outside the base, exceeds MaxNodes
// or holds text that is not UTF-8, and that integers and times stay exact. It
// knows no format: those are codec/tlv, codec/senml and their neighbours.
package nodes
