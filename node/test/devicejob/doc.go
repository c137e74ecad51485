// Package devicejob tests `dormouse test-device --serve` as a firmware's CI runs it: as a process of its own, against a
// simulated device on the loopback interface.
package devicejob
