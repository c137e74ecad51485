// Package cli implements the subcommands of the dormouse program. Most commands call the HTTP API of a running node
// and print the result. Others work on files, and need no node.
//
// Data goes to standard output, and messages go to standard error. The exit status is 0 on success, 1 if the
// request was rejected or no node responded, and 2 if the command line is invalid.
//
// Each command is declared in its own file, which calls register from init. profiles.go is a short example, and
// internal/util/cmdtree explains the declaration.
//
// # Rolling updates on Kubernetes
//
// The [Roller] replaces the outdated pods of a StatefulSet, one at a time. With the Parallel pod management policy,
// Kubernetes' own rolling update deletes a pod even while another pod is down. The roller stops a running pod only
// while all other pods are ready, and only through an eviction, which the pod disruption budget must allow. The
// roller keeps no state, so it may restart at any time, and two rollers together stop no more pods than one would.
// It never modifies the StatefulSet.
package cli
