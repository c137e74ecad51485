// Package doctor diagnoses the problems of a cluster or of a stopped node, and describes each problem together with
// a remedy (docs/monitoring.md).
//
// # A running cluster
//
// [Diagnose] is a pure function of the [Facts], which are gathered from the reports of the nodes. Checks are
// grouped into topics, such as disks or clocks. A topic counts as checked only if all of its input was available,
// and missing input is itself reported as a problem.
//
// [DeviceScan] (the records of the devices), [DownloadProber] (the firmware download addresses), [ReadSubscriptions]
// and [ReadBackup] gather some of these facts.
//
// # A running node
//
// [Readiness] evaluates the conditions behind the probes /readyz and /servez. [Processes] carries the requests with
// which one node asks another for its status or its [Report], or tells it to stop.
//
// # A stopped node
//
// [DiagnoseDirectory] inspects a data directory, and reports whether a node could start with it. [RefuseStart]
// writes the marker file that prevents such a start, and [StartRefusal] reads it.
package doctor
