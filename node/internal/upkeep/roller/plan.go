package roller

import (
	"fmt"
	"slices"
)

// step is what the roller does next. Without a pod it waits, and reason says for what.
type step struct {
	pod *pod
	// stuck says that no process runs in the pod, so the other pods do not matter.
	stuck  bool
	reason string
	// done says that all pods are current and ready.
	done bool
}

// planStep chooses the next pod to replace. pods has one entry for each replica, by ordinal.
// The choice depends on nothing else, so two rollers choose the same pod.
func planStep(set statefulSet, pods []pod) step {
	if set.Status.ObservedGeneration != set.Metadata.Generation {
		return step{reason: "waiting for Kubernetes to notice the change"}
	}
	if set.Spec.UpdateStrategy.Type != "OnDelete" {
		return step{reason: "Kubernetes replaces the pods itself: the update strategy is not OnDelete"}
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
		// A pod that is not ready goes first: the new template may be its cure.
		if next == nil || !p.ready() {
			next = &pods[i]
		}
	}
	if next == nil && len(unready) == 0 {
		return step{done: true, reason: fmt.Sprintf("all %d pods are current and ready", len(pods))}
	}
	for _, name := range unready {
		if next == nil || name != next.Metadata.Name {
			return step{reason: "waiting for " + name + " to be ready"}
		}
	}
	if set.Status.Replicas > len(pods) {
		return step{reason: "waiting for the surplus pods to end"}
	}
	if set.Status.AvailableReplicas < len(pods)-len(unready) {
		return step{reason: "waiting until the pods have been ready for minReadySeconds"}
	}
	return step{pod: next}
}
