// Package claims lets the nodes of a cluster agree on who carries out a request. It remembers the submissions of web
// forms, so that a repeated submission is not carried out twice, and it locks the resources of the API while they are
// compared and changed.
//
// Each node keeps its own claims in memory, and registers them in the memory of the system group's leader, where the
// other nodes find them. The leader also stores a trace of each submission, but never its response. While the leader is
// unreachable, a node relies on its memory and its replica of the traces, except for a required lock.
package claims

import (
	"time"

	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

const (
	// leaderTimeout limits a call to the leader that a request can do without.
	leaderTimeout = time.Second
	// pollInterval is how often a request asks whether the request that it waits for has finished.
	pollInterval = 10 * time.Millisecond
)

// Service holds the claims of one node. It is safe for concurrent use.
type Service struct {
	group *system.Group

	own    *submissionTable // the submissions that this node has received
	shared *submissionTable // those of all nodes, while this node leads the system group

	turns  owner.KeyLocks[string] // the locks of this node's requests
	leases leaseTable             // those of all nodes, while this node leads the system group
}

// New returns the service of a node. If group is nil, the service knows no other nodes.
func New(group *system.Group) *Service {
	return &Service{group: group, own: newSubmissionTable(), shared: newSubmissionTable()}
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.group.Door() }

// In implements owner.Service. Claims belong to no tenant.
func (s *Service) In(string) *Service { return s }

// isShared reports whether claims are registered at the leader.
func (s *Service) isShared() bool { return s.group != nil }
