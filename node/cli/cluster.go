package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/internal/util/cmdtree"
	"dormouse/node/api"
)

// pollEvery is how often drain --wait looks, and pollFaults is how many looks in
// a row may fail: a node that is asked may be one that restarts.
const (
	pollEvery  = 500 * time.Millisecond
	pollFaults = 60
)

// clusterCommand is a command about nodes and shards.
type clusterCommand struct {
	*people
	every time.Duration // of drain --wait

	acceptsLoss bool // --i-accept-data-loss
}

func init() {
	registerWithoutTenant(declareMembers)
	registerWithoutTenant(declareDrain)
	registerWithoutTenant(declareShards)
}

func declareMembers(p *people) command {
	c := &clusterCommand{people: p}
	act := func(verb string) func() error { return func() error { return c.act(verb, p.arguments[0]) } }
	return command{
		Use: "members", Short: "list, drain and remove the nodes of a cluster", Topic: cmdtree.Cluster,
		Long: "You can send these commands to any node of the cluster. NODE is the name or the ID of a node.",
		Verbs: []command{
			{Use: "list", Short: "list the nodes", Run: c.list},
			{Use: "drain NODE", Short: "move all data from a node to the other nodes", Run: act("drain")},
			{Use: "keep NODE", Short: "cancel the draining of a node, so that it holds data again", Run: act("keep")},
			{Use: "stop NODE", Short: "stop a node's process, unless that would leave a shard without a majority of " +
				"its replicas", Run: act("stop")},
			{Use: "remove NODE", Short: "permanently remove a drained or failed node from " +
				"the cluster", Run: func() error { return c.remove(p.arguments[0]) },
				Long: "The other nodes rebuild the replicas that the node held, and the node's data directory can no longer be used. " +
					"The cluster rejects the removal while a shard needs this node to reach a majority."},
			{Use: "finalize", Short: "complete an upgrade after all nodes have been updated to the new release", Run: c.finalize,
				Long: "The cluster then writes the new data formats, and you can no longer downgrade to the previous release."},
		},
	}
}

func declareDrain(p *people) command {
	c := &clusterCommand{people: p, every: pollEvery}
	var keep, wait bool
	return command{
		Use: "drain NODE", Short: "move all data from a node to the other nodes", Topic: cmdtree.Cluster,
		Long: "Use this command before you take a node out of the cluster. When the node no longer holds any data, stop the node and " +
			"run dormouse members remove NODE.",
		Run: func() error { return c.drain(p.arguments[0], keep, wait) },
		Flags: func(f *flagSet) {
			f.BoolVar(&wait, "wait", false, "wait until the node holds no data")
			f.BoolVar(&keep, "keep", false, "cancel the draining of the node, so that it holds data again")
		},
	}
}

func (c *clusterCommand) drain(name string, keep, wait bool) error {
	switch {
	case keep && wait:
		return wrong("--keep cannot be combined with --wait, because --keep cancels the draining")
	case keep:
		return c.act("keep", name)
	}
	if err := c.act("drain", name); err != nil || !wait {
		return err
	}
	return c.wait(name)
}

func declareShards(p *people) command {
	c := &clusterCommand{people: p}
	return command{
		Use: "shards", Short: "show the leader and the replicas of each shard", Topic: cmdtree.Cluster, Run: c.shards, Flags: c.jsonFlag,
		Long: "A shard is a fixed part of the devices, with all of their data. Non-voting replicas are shown in brackets. While " +
			"replicas are being moved, the column WANTED lists the nodes that will hold them, starting with the preferred leader.",
	}
}

func (c *clusterCommand) shards() error {
	groups, body, err := c.groups()
	if err != nil || c.json {
		return c.printJSON(body, err)
	}
	rows := [][]string{{"SHARD", "LEADER", "COPIES", "WANTED"}}
	for _, g := range groups {
		rows = append(rows, []string{g.Shard, orNone(g.Leader), orNone(copies(g)), orNone(wanted(g))})
	}
	if err := c.printRows(rows); err != nil {
		return err
	}
	c.printNotes(c.describeProgress())
	return nil
}

// act asks for a change of a node, by a verb of `dormouse members`.
func (c *clusterCommand) act(what, name string) error {
	address := nodesPath + "/" + url.PathEscape(name)
	request := map[string]struct{ method, path, done string }{
		"drain":  {http.MethodPost, address + "/drain", "%s is being drained.\n"},
		"keep":   {http.MethodDelete, address + "/drain", "%s is no longer being drained.\n"},
		"stop":   {http.MethodPost, address + "/stop", "%s is handing over its shards to other nodes, and will then stop.\n"},
		"remove": {http.MethodPost, address + "/remove", "%s was removed from the cluster.\n"},
	}[what]
	if _, err := c.api.do(request.method, request.path, nil); err != nil {
		return err
	}
	fmt.Fprintf(c.Err, request.done, shown(name))
	return nil
}

// remove also says what a further failure would cost. It counts first, because a node that has
// removed itself answers no more.
func (c *clusterCommand) remove(name string) error {
	nodes, _, err := c.nodes()
	if err == nil {
		err = c.act("remove", name)
	}
	if cost := api.CostOfFailure((&api.Layout{Nodes: nodes}).CountMembers(name)); err == nil && cost != "" {
		fmt.Fprintln(c.Err, cost, "Add nodes with empty data directories until the cluster has three nodes.")
	}
	return err
}

func (c *clusterCommand) list() error {
	nodes, body, err := c.nodes()
	if err != nil || c.json {
		return c.printJSON(body, err)
	}
	layout := &api.Layout{Nodes: nodes}
	if layout.Shards, _, err = c.groups(); err != nil {
		return err
	}
	rows := [][]string{{"NODE", "STATE", "COPIES", "LEADS", "ADDRESS", "ZONE", "FORMATS", "ID"}}
	for _, n := range nodes {
		rows = append(rows, []string{shown(n.Name), n.State, fmt.Sprint(countCopies(layout, n)), fmt.Sprint(n.Leads),
			orNone(n.Address), orNone(n.Zone), orNone(n.Formats), n.ID})
	}
	if err := c.printRows(rows); err != nil {
		return err
	}
	for _, n := range nodes {
		if n.Finding.Code != "" {
			fmt.Fprintf(c.Err, "\n%s\n%s\n", n.Finding.Sentence, n.Finding.Cure)
		}
	}
	c.printNotes(append(describePlans(layout), c.describeProgress())...)
	c.tellUpgrade()
	return nil
}

// tellUpgrade says beside the list how an upgrade is finished.
func (c *clusterCommand) tellUpgrade() {
	var f api.Format
	if _, err := c.get("/cluster/format", &f); err != nil || !f.Upgrading {
		return // a release before had no such thing to say
	}
	switch {
	case f.Next == 0:
		fmt.Fprintf(c.Err, "\nThe upgrade is not finalized yet, so its new features are not available: %s.\n", strings.TrimSuffix(f.Waits, "."))
	case f.RisesAt != "":
		_ = c.say("\nThe upgrade is not finalized yet, so its new features are not available. The cluster will finalize it "+
			"automatically at %s. To finalize it now, run: %s\nAfterwards, you cannot downgrade to the "+
			"previous release.", f.RisesAt, c.hint("members finalize"))
	default:
		fmt.Fprintf(c.Err, "\nThe upgrade is not finalized yet, so its new features are not available. To finalize it, run: %s\n"+
			"Afterwards, you cannot downgrade to the previous release.\n", c.hint("members finalize"))
	}
}

func (c *clusterCommand) finalize() error {
	var f api.Format
	if err := c.ask(http.MethodPost, "/cluster/format/finalize", nil, &f); err != nil {
		return err
	}
	fmt.Fprintf(c.Err, "The cluster now writes data at format level %d. You can no longer downgrade to a release that cannot read "+
		"this format.\n", f.Level)
	return nil
}

const (
	nodesPath  = "/cluster/nodes"
	shardsPath = "/cluster/shards"
)

func (c *clusterCommand) nodes() (list []api.Node, body []byte, err error) {
	var answer api.Layout
	body, err = c.get(nodesPath, &answer)
	return answer.Nodes, body, err
}

func (c *clusterCommand) groups() (list []api.ShardGroup, body []byte, err error) {
	var answer api.Layout
	body, err = c.get(shardsPath, &answer)
	return answer.Shards, body, err
}

func (c *clusterCommand) get(path string, v any) (body []byte, err error) {
	if body, err = c.api.do(http.MethodGet, path, nil); err != nil {
		return nil, err
	}
	if err = json.Unmarshal(body, v); err != nil {
		return nil, fmt.Errorf("cannot read the response from %s: %w", c.api.base+path, err)
	}
	return body, nil
}

// copies names voters, and learners in brackets.
func copies(g api.ShardGroup) string {
	var names []string
	for _, n := range g.KnownVoters() {
		names = append(names, shown(n))
	}
	for _, n := range g.Learners {
		names = append(names, "("+shown(n)+")")
	}
	return strings.Join(names, " ")
}

// wanted is empty where the copies are where they are wanted.
func wanted(g api.ShardGroup) string {
	var names []string
	here := len(g.Wanted) == len(g.Voters)+len(g.Learners) && (len(g.Wanted) == 0 || g.Wanted[0] == g.Leader)
	for _, n := range g.Wanted {
		names = append(names, shown(n))
		here = here && (slices.Contains(g.Voters, n) || slices.Contains(g.Learners, n))
	}
	if here {
		return ""
	}
	return strings.Join(names, " ")
}

func orNone(s string) string {
	if s == "" {
		return "-"
	}
	return s
}
