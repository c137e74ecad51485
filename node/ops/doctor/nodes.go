package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"dormouse/node/api"
)

// isRetired reports whether a node has been drained of its shards and has then been stopped.
func (e *exam) isRetired(n Node) bool {
	return n.State == "down" && n.Replicas == 0 && n.Repair.State == "" && n.Finding.Code == "" && len(e.Shards) > 0 && !e.holdsShards(n.Name)
}

// holdsShards reports whether the named node is a voter or learner of any shard. A non-voting replica
// of the system group does not count, because every node has one.
func (e *exam) holdsShards(name string) bool {
	return slices.ContainsFunc(e.Shards, func(s api.ShardGroup) bool {
		return slices.Contains(s.KnownVoters(), name) || s.Shard != "system" && slices.Contains(s.Learners, name)
	})
}

// checkNodes reports nodes that are down, unready, duplicated or otherwise not working as members. It
// returns the summary to show if there are no findings.
func (e *exam) checkNodes() string {
	for _, n := range e.Nodes {
		e.checkState(n)
		e.checkRepair(n)
	}
	for _, n := range e.members {
		if e.predatesRecovery(n) {
			e.add(fault, "outdated_data", "{Nodes} {is} running with data from before unsafe-recover was used, and cannot catch up with the cluster.",
				"Stop {it}, move its data directory elsewhere, and start it with an empty directory, --join and --replace. "+
					"Data that the node acknowledged after the recovery exists only in the old directory.", n.Name)
		}
		e.checkAnswer(n)
	}
	for _, n := range e.reported {
		for _, d := range n.Report.Doubles {
			if at := slices.IndexFunc(e.Nodes, func(m Node) bool { return m.ID == d.ID }); at < 0 {
				e.checkJoining(Node{Node: d})
			} else if m := e.Nodes[at]; m.State != "joining" && m.Address != d.Address {
				e.add(fault, "doubled_name", fmt.Sprintf("Two nodes run with the same data, because a disk was copied: %s at %s, and %s at %s.", m.Name, m.Address, d.Name, d.Address),
					"Stop the copy, and never start it with that data again. If the original node then stays down or not ready, "+
						"start it with an empty data directory, --join and --replace.", m.Name)
			}
		}
	}
	if !slices.ContainsFunc(e.Nodes, func(n Node) bool { return n.Self }) {
		e.add(fault, api.FindingRemovedNode, "The queried node is not a member of the cluster: it was removed, or has not joined yet. Its information may be out of date.",
			"Query another node with --api. If the node was removed, stop it. To add it again, start it with an empty data directory and --join.")
	}
	if len(e.members) == 2 {
		e.add(warning, "two_nodes", api.CostOfFailure(2), "Add a third node to the cluster.")
	}
	switch {
	case slices.ContainsFunc(e.members, Node.isUnready): // another topic reports the cause
		return ""
	case len(e.Nodes) == 1:
		return "The only node is up and ready. A cluster needs three nodes to survive the loss of a node."
	}
	return fmt.Sprintf("All %d nodes are up and ready.", len(e.Nodes))
}

func (n Node) isUnready() bool {
	return n.State == "full" || slices.ContainsFunc(n.Status.Conditions, func(c api.Condition) bool { return !c.Ready })
}

// RecoveredTerm is the lowest Raft term that a shard can have after the unsafe-recover command.
const RecoveredTerm = 1000

// predatesRecovery reports whether a node's data is older than a run of the unsafe-recover command. Such a
// node still considers itself a Raft voter of a shard that was recovered without the node.
func (e *exam) predatesRecovery(n Node) bool {
	return n.Report != nil && slices.ContainsFunc(e.Shards, func(s api.ShardGroup) bool {
		return s.Term >= RecoveredTerm && e.layout.Runs(s.Leader) && slices.Contains(s.Wanted, n.Name) &&
			!slices.Contains(s.Voters, n.Name) && slices.Contains(n.Report.Votes, s.Shard)
	})
}

// checkState adds a finding if a node is rejected, joining, down, stopping or being drained.
func (e *exam) checkState(n Node) {
	switch {
	case n.Finding.Code != "":
		e.addRefused(n)
	case n.State == "joining":
		e.checkJoining(n)
	case e.isRetired(n):
		e.add(warning, "drained", "{Nodes} {is} drained and stopped, but not yet removed from the cluster.", "Run: dormouse members remove {NODE}", n.Name)
	case n.State == "down" && len(e.Shards) > 0 && !e.holdsShards(n.Name) && !e.isReplacedByRepair(n) && !e.has(api.FindingNoMajority):
		e.add(fault, "node_down", "{Nodes} {is} down and hold{s} no shard replicas.",
			"After unsafe-recover, never start a lost node with its old data. "+
				"Run dormouse members remove {NODE}, and then join a node with an empty data directory.", n.Name)
	case n.State == "down":
		e.add(fault, "node_down", "{Nodes} {is} down or unreachable."+repairOutlook[n.Repair.State], e.cureOfDown(), n.Name)
	case n.State == "leaving":
		e.add(warning, "stopping", "{Nodes} {is} stopping.", "Do not stop any other node in the meantime.", n.Name)
	case n.State == "draining":
		e.add(warning, "draining", "{Nodes} {is} drained, or being drained.",
			"To finish the removal, run dormouse drain {NODE} --wait, dormouse members stop {NODE} and dormouse members remove {NODE}. "+
				"To cancel it, run: dormouse members keep {NODE}", n.Name)
	}
}

// addRefused adds a finding that explains why a node does not take part in the cluster. If several
// nodes have the same kind of problem, they share one finding with the first node's explanation.
func (e *exam) addRefused(n Node) {
	alike := slices.DeleteFunc(slices.Clone(e.Nodes), func(m Node) bool { return m.Finding.Code != n.Finding.Code })
	f := alike[0].Finding
	if len(alike) > 1 {
		f.Sentence = "{Nodes} are not participating in the cluster, all for the same kind of reason. " + f.Sentence
		f.Cure += " Do the same for the other nodes."
	}
	if len(alike) > 1 && f.Code == api.FindingUnreachable {
		f.Cure += " The problem may also be on the queried node: query another node with --api."
	}
	e.add(fault, f.Code, f.Sentence, f.Cure, n.Name)
}

func (e *exam) cureOfDown() string {
	const start = "Start or reconnect {it}. If a node does not start, run dormouse doctor --data DIR on its machine to find out why."
	at := slices.IndexFunc(e.members, func(n Node) bool { return n.Self })
	if at < 0 || e.has(api.FindingNoMajority) { // no node can be replaced at the moment
		return start
	}
	return start + " If its data is lost, start it with an empty data directory and --join " + e.members[at].Address +
		" --replace, or remove it with dormouse members remove {NODE}."
}

// checkJoining adds a finding for a node that the cluster has not admitted. The most common cause is
// that a member already has the node's name.
func (e *exam) checkJoining(n Node) {
	at := slices.IndexFunc(e.Nodes, func(m Node) bool { return m.Name == n.Name && m.State != "joining" && m.State != "foreign" })
	switch {
	case at < 0:
		e.add(warning, "joining", "The cluster has not admitted {nodes} yet.", "If this persists, run dormouse doctor against {nodes} to find out why.", n.Name)
	case e.Nodes[at].State == "down":
		e.add(fault, "doubled_name", fmt.Sprintf("A new node at %s is rejected because it has the same name as node %s, which is down.", n.Address, n.Name),
			"If the old node's data is permanently lost, run: dormouse members remove "+e.Nodes[at].ID, n.Name)
	default:
		e.add(fault, "doubled_name", fmt.Sprintf("Two nodes have the name %s. The node at %s is a member of the cluster, and the node at %s is rejected.", n.Name, e.Nodes[at].Address, n.Address),
			fmt.Sprintf("Stop the node at %s, or start it with a different --node name.", n.Address), n.Name)
	}
}

// checkAnswer adds findings for the information that a member failed to report, and for the reasons why
// the member is not ready.
func (e *exam) checkAnswer(n Node) {
	const nothing = "The disk, clock, certificates and firmware downloads of {nodes} were not checked."
	switch {
	case n.State == "down" || n.State == "leaving" && n.Status.Missing != "":
		e.add(unchecked, "not_asked", nothing, "Run doctor again when all nodes respond.", n.Name)
	case n.Status.Missing != "":
		e.add(fault, "node_silent", "{Nodes} appear{s} to be running, but {does} not respond.", "If this persists, check the load, disk and network of {nodes}, and restart {it}.", n.Name)
		e.add(unchecked, "not_asked", nothing, "Run doctor again when all nodes respond.", n.Name)
	}
	explained := e.has(api.FindingNoMajority) || e.has("no_leader") || e.predatesRecovery(n)
	for _, c := range n.Status.Conditions {
		if c.Name == "store" || c.Name != "disk" && !explained {
			e.checkCondition(n.Name, c)
		}
	}
}

func (e *exam) checkCondition(node string, c api.Condition) {
	switch {
	case c.Ready:
	case c.Finding.Code == api.FindingLostFiles, c.Finding.Code == api.FindingIncompleteRestore, c.Finding.Code == OutOfService:
		e.add(fault, c.Finding.Code, c.Finding.Sentence, c.Finding.Cure, node)
	case c.Finding.Code == api.FindingCopying:
		e.add(warning, c.Finding.Code, "{Nodes} {is} still catching up with the cluster's data, and {is} not ready yet.", c.Finding.Cure, node)
	default:
		cause := strings.TrimSuffix(cmp.Or(c.Finding.Sentence, c.Detail, c.Name), ".")
		cause = strings.ReplaceAll(cause, "the peer answered: ", "")
		e.add(fault, "not_ready", "{Nodes} {is} not ready: "+cause+".", "If this persists, read the log of {nodes}, and run dormouse doctor against another node.", node)
	}
}

// DiagnoseReadiness diagnoses the node at address using only the conditions from its /readyz endpoint,
// which needs no login. failure is the finding that explains why no further information is available.
func DiagnoseReadiness(address string, conditions []api.Condition, failure api.Finding) api.Diagnosis {
	e := &exam{}
	node := "at " + address
	for _, c := range conditions {
		switch {
		case c.Name == "disk":
			e.topic = topicDisks
			e.checkDisk(node, c)
		case c.Finding.Code == api.FindingNoMajority:
			e.topic = topicShards
			e.add(fault, c.Finding.Code, c.Finding.Sentence, cureOfMajority)
		default:
			e.topic = topicNodes
			e.checkCondition(node, c)
		}
	}
	findings := e.findingsWithNodeNames()
	for i := range findings {
		findings[i].Nodes = nil // the node's name is unknown
	}
	return api.NewDiagnosis(append(findings, api.RatedFinding{Severity: unchecked, Topic: topicNodes, Finding: failure}), nil)
}
