package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"dormouse/node/backend"
	"dormouse/node/internal/front/cmdtree"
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
	json  bool
	every time.Duration // of drain --wait
}

func init() {
	register(declareMembers)
	register(declareDrain)
	register(declareShards)
}

func (c *clusterCommand) jsonFlag(f *flagSet) {
	f.BoolVar(&c.json, "json", false, "print the API's answer as JSON")
}

func declareMembers(p *people) command {
	c := &clusterCommand{people: p}
	act := func(verb string) func() error { return func() error { return c.act(verb, p.arguments[0]) } }
	return command{
		Use: "members", Short: "list, drain and remove the nodes of a cluster", Topic: cmdtree.Cluster,
		Long: "Any node can answer. NODE is a name or an ID.",
		Verbs: []command{
			{Use: "list", Short: "list the nodes", Run: c.list, Flags: c.jsonFlag},
			{Use: "drain NODE", Short: "move all data off a node", Run: act("drain")},
			{Use: "keep NODE", Short: "undo a drain", Run: act("keep")},
			{Use: "stop NODE", Short: "stop a node's process, unless a shard would lose its majority", Run: act("stop")},
			{Use: "remove NODE", Short: "remove a drained or lost node permanently", Run: func() error { return c.remove(p.arguments[0]) },
				Long: "Other nodes rebuild its replicas, and its data directory becomes useless. This is refused while a shard needs the node's vote."},
			{Use: "finalize", Short: "finish an upgrade, when all nodes run the new release", Run: c.finalize,
				Long: "The cluster then writes the new data formats, and cannot go back to the previous release."},
		},
	}
}

func declareDrain(p *people) command {
	c := &clusterCommand{people: p, every: pollEvery}
	var keep, wait bool
	return command{
		Use: "drain NODE", Short: "move all data off a node", Topic: cmdtree.Cluster,
		Long: "When the node holds no data, stop it and run dormouse members remove NODE.",
		Run:  func() error { return c.drain(p.arguments[0], keep, wait) },
		Flags: func(f *flagSet) {
			f.BoolVar(&wait, "wait", false, "wait until the node holds no data")
			f.BoolVar(&keep, "keep", false, "undo a drain")
		},
	}
}

func (c *clusterCommand) drain(name string, keep, wait bool) error {
	switch {
	case keep && wait:
		return wrong("--keep undoes a drain: there is nothing to --wait for")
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
		Use: "shards", Short: "show which nodes lead and copy each shard", Topic: cmdtree.Cluster, Run: c.shards, Flags: c.jsonFlag,
		Long: "Copies that do not vote are in brackets. While copies move, WANTED names the nodes that will have them, the preferred leader first.",
	}
}

func (c *clusterCommand) shards() error {
	groups, body, err := c.groups()
	if err != nil || c.json {
		return c.printJSON(body, err)
	}
	table := tabwriter.NewWriter(c.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "SHARD\tLEADER\tCOPIES\tWANTED")
	for _, g := range groups {
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", g.Shard, orNone(g.Leader), orNone(copies(g)), orNone(wanted(g)))
	}
	return flushed(table)
}

// act asks for a change of a node, by a verb of `dormouse members`.
func (c *clusterCommand) act(what, name string) error {
	address := nodesPath + "/" + url.PathEscape(name)
	request := map[string]struct{ method, path, done string }{
		"drain":  {http.MethodPost, address + "/drain", "%s is being drained.\n"},
		"keep":   {http.MethodDelete, address + "/drain", "%s is not drained any more.\n"},
		"stop":   {http.MethodPost, address + "/stop", "%s hands its shards over and stops.\n"},
		"remove": {http.MethodPost, address + "/remove", "%s is no node of the cluster any more.\n"},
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
	if cost := backend.CostOfFailure((&backend.Layout{Nodes: nodes}).CountMembers(name)); err == nil && cost != "" {
		fmt.Fprintln(c.Err, cost, "Let empty nodes join until there are three.")
	}
	return err
}

func (c *clusterCommand) list() error {
	nodes, body, err := c.nodes()
	if err != nil || c.json {
		return c.printJSON(body, err)
	}
	table := tabwriter.NewWriter(c.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NODE\tSTATE\tCOPIES\tLEADS\tADDRESS\tZONE\tFORMATS\tID")
	for _, n := range nodes {
		fmt.Fprintf(table, "%s\t%s\t%d\t%d\t%s\t%s\t%s\t%s\n", shown(n.Name), n.State, n.Replicas, n.Leads, orNone(n.Address), orNone(n.Zone), orNone(n.Formats), n.ID)
	}
	if err := flushed(table); err != nil {
		return err
	}
	for _, n := range nodes {
		if n.Finding.Code != "" {
			fmt.Fprintf(c.Err, "\n%s\n%s\n", n.Finding.Sentence, n.Finding.Cure)
		}
	}
	c.tellUpgrade()
	return nil
}

// tellUpgrade says beside the list how an upgrade is finished.
func (c *clusterCommand) tellUpgrade() {
	var f backend.Format
	if _, err := c.get("/cluster/format", &f); err != nil || !f.Upgrading {
		return // a release before had no such thing to say
	}
	switch {
	case f.Next == 0:
		fmt.Fprintf(c.Err, "\nThe upgrade is not finished, and new features wait for it: %s.\n", strings.TrimSuffix(f.Waits, "."))
	case f.RisesAt != "":
		fmt.Fprintf(c.Err, "\nThe upgrade is not finished, and new features wait for it. The cluster finishes it at %s, or now by: dormouse members finalize\nThe release before cannot come back then.\n", f.RisesAt)
	default:
		fmt.Fprintf(c.Err, "\nThe upgrade is not finished, and new features wait for it: dormouse members finalize\nThe release before cannot come back then.\n")
	}
}

func (c *clusterCommand) finalize() error {
	var f backend.Format
	if err := c.ask(http.MethodPost, "/cluster/format/finalize", nil, &f); err != nil {
		return err
	}
	fmt.Fprintf(c.Err, "The cluster writes format level %d now; programs that do not read it cannot come back.\n", f.Level)
	return nil
}

func flushed(table *tabwriter.Writer) error {
	if err := table.Flush(); err != nil {
		return fmt.Errorf("writing the list: %w", err)
	}
	return nil
}

const (
	nodesPath  = "/cluster/nodes"
	shardsPath = "/cluster/shards"
)

func (c *clusterCommand) nodes() (list []backend.Node, body []byte, err error) {
	var answer struct{ Nodes []backend.Node }
	body, err = c.get(nodesPath, &answer)
	return answer.Nodes, body, err
}

func (c *clusterCommand) groups() (list []backend.ShardGroup, body []byte, err error) {
	var answer struct{ Shards []backend.ShardGroup }
	body, err = c.get(shardsPath, &answer)
	return answer.Shards, body, err
}

func (c *clusterCommand) get(path string, v any) (body []byte, err error) {
	if body, err = c.api.do(http.MethodGet, path, nil); err != nil {
		return nil, err
	}
	if err = json.Unmarshal(body, v); err != nil {
		return nil, fmt.Errorf("reading the answer of %s: %w", c.api.base+path, err)
	}
	return body, nil
}

// copies names voters, and learners in brackets.
func copies(g backend.ShardGroup) string {
	var names []string
	for _, n := range g.Voters {
		names = append(names, shown(n))
	}
	for _, n := range g.Learners {
		names = append(names, "("+shown(n)+")")
	}
	return strings.Join(names, " ")
}

// wanted is empty where the copies are where they are wanted.
func wanted(g backend.ShardGroup) string {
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
