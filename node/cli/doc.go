// Package cli is the commands of the dormouse binary. Some ask a node which is
// running: they call its HTTP API and say what came of it. Others make files, and
// need none. Data goes to the standard output, sentences to the standard error;
// the status is 0 when it was done, 1 when it was refused or nobody answered, and
// 2 when the command says nothing that could be done.
//
// Each command is declared in its own file, which calls register from init. profiles.go
// is a short example, and node/cli/cmdtree explains the declaration.
//
// The code in roller*.go replaces the outdated pods of a Kubernetes StatefulSet, one at a time.
//
// With the Parallel pod management policy, Kubernetes' own rolling update deletes a pod even while
// another pod is down. The roller stops a running pod only while all other pods are ready, and only
// through an eviction, which the pod disruption budget must allow. The roller keeps no state, so it may
// restart at any time, and two rollers together stop no more pods than one would. It never modifies the
// StatefulSet.
package cli
