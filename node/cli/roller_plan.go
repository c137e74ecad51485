package cli

import (
	"fmt"
	"slices"
)

// step describes the next action of a rolling update. If the field pod is set, that pod is replaced.
// Otherwise the update waits, and the field reason explains why.
type step struct {
	pod *pod
	// stuck is true if no process runs in the pod, so it can be replaced regardless of the other pods'
	// state.
	stuck  bool
	reason string
	// done is true if all pods are up to date and ready.
	done bool
}

// planStep chooses the next outdated pod to replace, or gives the reason to wait. pods has one entry
// for each replica, in ordinal order. The result depends only on the arguments, so two rollers choose
// the same pod.
func planStep(set statefulSet, pods []pod) step {
	if set.Status.ObservedGeneration != set.Metadata.Generation {
		return step{reason: "waiting for Kubernetes to process the change to the StatefulSet"}
	}
	if set.Spec.UpdateStrategy.Type != "OnDelete" {
		return step{reason: "Kubernetes replaces the pods itself, because the StatefulSet's update strategy is not OnDelete"}
	}
	var next *pod
	var unready []string
	for i, p := range slices.Backward(pods) {
		if !p.ready() {
			unready = append(unready, p.Metadata.Name)
		}
		if !p.exists() || p.Metadata.Labels[revisionLabel] == set.Status.UpdateRevision {
			continue
		}
		if p.stuck() {
			return step{pod: &pods[i], stuck: true}
		}
		// Replace an unready pod first, because the new template may fix it.
		if next == nil || !p.ready() {
			next = &pods[i]
		}
	}
	if next == nil && len(unready) == 0 {
		return step{done: true, reason: fmt.Sprintf("all %d pods are up to date and ready", len(pods))}
	}
	for _, name := range unready {
		if next == nil || name != next.Metadata.Name {
			return step{reason: "waiting for " + name + " to be ready"}
		}
	}
	if set.Status.Replicas > len(pods) {
		return step{reason: "waiting for the surplus pods to terminate"}
	}
	if set.Status.AvailableReplicas < len(pods)-len(unready) {
		return step{reason: "waiting until the pods have been ready for minReadySeconds"}
	}
	return step{pod: next}
}
