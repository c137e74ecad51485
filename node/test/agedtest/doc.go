// Package agedtest measures the real program on a store that is more than a year old, and across the packing of a
// time bucket. It consists of benchmarks, which docs/benchmarks.md describes, and of a test that compares the
// bulk-loaded history with the records that a node writes one by one.
package agedtest
