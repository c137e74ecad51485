// Package faulttest gives real nodes damaged files, failing disks and broken links, chosen by a seed, and judges them
// from outside. `make faults` runs a few trials of each kind, and TRIALS=n runs more. The faults of disks and links
// need strace and nft, and stay inside the test's own namespaces and processes.
package faulttest
