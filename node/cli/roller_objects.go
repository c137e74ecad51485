package cli

import (
	"fmt"
	"net"
	"slices"
	"strings"
)

// revisionLabel is the pod label that identifies the revision of the template from which the pod was
// created.
const revisionLabel = "controller-revision-hash"

// The following types declare only those fields of the Kubernetes objects that the roller reads.

type metadata struct {
	Name, UID, ResourceVersion, DeletionTimestamp string
	Generation                                    int64
	Labels                                        map[string]string
}

type statefulSet struct {
	Metadata metadata
	Spec     struct {
		Replicas       int
		UpdateStrategy struct{ Type string }
	}
	Status struct {
		ObservedGeneration          int64
		UpdateRevision              string
		Replicas, AvailableReplicas int
	}
}

type pod struct {
	Metadata metadata
	Spec     struct{ Containers []container }
	Status   struct {
		Phase, PodIP      string
		Conditions        []condition
		ContainerStatuses []containerStatus
	}
}

type condition struct{ Type, Status string }

type containerStatus struct {
	State struct {
		Running *struct{}
		Waiting struct{ Reason string }
	}
}

type container struct {
	Ports []struct {
		Name          string
		ContainerPort int
	}
	ReadinessProbe struct {
		HTTPGet *struct {
			Scheme, Path string
			Port         any // a number, or the name of a port
		}
	}
}

// eviction and deleteOptions are the bodies of the requests that end a pod.
type eviction struct {
	APIVersion string        `json:"apiVersion"`
	Kind       string        `json:"kind"`
	Metadata   podIdentity   `json:"metadata"`
	Options    deleteOptions `json:"deleteOptions"`
}

type deleteOptions struct {
	Preconditions podIdentity `json:"preconditions"`
}

type podIdentity struct {
	Name            string `json:"name,omitempty"`
	UID             string `json:"uid,omitempty"`
	ResourceVersion string `json:"resourceVersion,omitempty"`
}

// failureStatus is the response to a request that failed.
type failureStatus struct{ Message string }

// exists reports whether the pod exists and is not terminating.
func (p pod) exists() bool { return p.Metadata.UID != "" && p.Metadata.DeletionTimestamp == "" }

func (p pod) ready() bool {
	return p.exists() && slices.Contains(p.Status.Conditions, condition{"Ready", "True"})
}

// stuck reports whether no container is running in the pod because the pod has never started or keeps
// crashing. A pod whose machine is restarting is not stuck, because it will work again with its current
// template.
func (p pod) stuck() bool {
	stuck := p.Status.Phase == "Pending"
	for _, c := range p.Status.ContainerStatuses {
		if c.State.Running != nil {
			return false
		}
		stuck = stuck || c.State.Waiting.Reason == "CrashLoopBackOff"
	}
	return stuck
}

// probeURLs returns the URLs of the HTTP readiness probes of the pod's containers, without their queries.
// The chart's query makes a node tolerate shards without a leader, but no node may be stopped in that state.
func (p pod) probeURLs() (urls []string) {
	for _, c := range p.Spec.Containers {
		probe := c.ReadinessProbe.HTTPGet
		if probe == nil {
			continue
		}
		port := probe.Port
		for _, named := range c.Ports {
			if named.Name == probe.Port {
				port = named.ContainerPort
			}
		}
		path, _, _ := strings.Cut(probe.Path, "?")
		urls = append(urls, strings.ToLower(probe.Scheme)+"://"+net.JoinHostPort(p.Status.PodIP, fmt.Sprint(port))+path)
	}
	return urls
}
