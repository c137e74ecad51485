// Package doctor diagnoses a cluster from the reports of its nodes, and describes each problem that it finds
// together with a remedy (docs/doctor.md).
//
// Diagnose is a pure function. Its input, the Facts, is gathered by node/app, or by node/cli if the server is
// too old to do so. Checks are grouped into topics, such as disks or clocks. A topic counts as checked only
// if all of its input was available, and missing input is itself reported as a problem.
//
// The code in datadir.go and datadir_migration.go inspects the data directory of a stopped node, and reports whether a node could start
// with it. It also manages the marker file that prevents such a start.
package doctor
