package cluster

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/ops/health"
	"dormouse/node/ui/parts/clusterview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// clusterPage shows whether all shards are served, and whether a node can safely be stopped.
type clusterPage struct {
	Sentence, Detail string
	Diagnosis        api.Diagnosis
	Progress         health.Progress
	Repairs          []string
	Nodes, Folded    []nodeRow
	LastShard, Width int
	Moves            []string
	MoreMoves        int
	Changes          []noteLine
}

// nodeRow is a node as the cluster page shows it. Its figures are empty if the node did not report
// them.
type nodeRow struct {
	Name, Address, Where                    string
	State                                   web.Look
	Messages, Processor, Memory, Data, Free string
	Version                                 string
	Step                                    web.Link // the next step toward removing the node
	Leads, Copies                           int64
	LeadPath, LackPath, CopyPath            string // SVG paths; a shard is 4 units wide
}

const (
	// maxUnfoldedNodes limits the nodes that are visible at first. The others are in a collapsed section.
	maxUnfoldedNodes = 40
	maxShownMoves    = 10
)

func nodeAddress(name string) string { return web.Root + "cluster/" + url.PathEscape(name) }

func showCluster(v *web.Visit) (web.View, error) {
	c, err := clusterview.Load(v)
	if err != nil {
		return web.View{}, err
	}
	p := newClusterPage(c, v.Clock)
	if err := v.Get(api.DoctorPath, url.Values{"cachedScans": {"true"}}, &p.Diagnosis); err != nil {
		return web.View{}, err
	}
	if err := v.Get(health.ProgressPath, nil, &p.Progress); err != nil {
		return web.View{}, err
	}
	return web.View{Template: "cluster", Title: "Cluster", Section: "cluster", Data: p}, nil
}

// newClusterPage builds the page. If there are more than maxUnfoldedNodes nodes, those with problems come first.
func newClusterPage(c *clusterview.State, clock words.Clock) *clusterPage {
	shards := len(c.DataShards())
	moves := c.Moves()
	p := &clusterPage{
		Sentence: c.Headline(), Detail: c.Advice(), LastShard: shards - 1, Width: 4 * shards,
		Moves: moves[:min(len(moves), maxShownMoves)], MoreMoves: max(0, len(moves)-maxShownMoves),
	}
	var healthy []nodeRow
	for i := range c.Nodes {
		if row := newNodeRow(c, &c.Nodes[i]); len(c.Nodes) > maxUnfoldedNodes && row.State.Kind == "ok" {
			healthy = append(healthy, row)
		} else {
			p.Nodes = append(p.Nodes, row)
		}
	}
	p.Nodes = append(p.Nodes, healthy...)
	if len(p.Nodes) > maxUnfoldedNodes {
		p.Nodes, p.Folded = p.Nodes[:maxUnfoldedNodes], p.Nodes[maxUnfoldedNodes:]
	}
	p.Repairs = health.DescribeRepairs(c.Nodes)
	p.Changes = noteLines(c.Changes(), clock)
	return p
}

// noteLine is a change or a warning that the cluster has recorded.
type noteLine struct {
	At   words.Moment
	Text string
}

func noteLines(notes []api.Note, c words.Clock) (lines []noteLine) {
	for _, note := range notes {
		lines = append(lines, noteLine{At: c.Moment(note.Time), Text: note.Text})
	}
	return lines
}

// newNodeRow builds the row of a node, with the next step toward removing it: drain, stop or
// remove.
func newNodeRow(c *clusterview.State, n *api.Node) nodeRow {
	status := c.Statuses[n.Name]
	r := nodeRow{
		Name: n.Name, Address: nodeAddress(n.Name), State: c.NodeState(n), Version: status.Version,
		Copies: c.CountCopies(n.Name),
	}
	where := []string{n.Address, n.Zone}
	if n.Self {
		where = append(where, "you are here")
	}
	r.Where = strings.Join(slices.DeleteFunc(where, func(s string) bool { return s == "" }), ", ")
	if load := status.Load; !load.Time.IsZero() {
		r.Messages = words.Number(int64(math.Round(load.Messages))) + "/s"
		r.Processor = fmt.Sprintf("%.0f %%", load.Processor)
		r.Memory = human.Bytes(load.Memory)
		r.Data = human.Bytes(load.Data)
		if load.Free >= 0 {
			r.Free = human.Bytes(load.Free)
		}
	}
	switch {
	case len(c.Nodes) == 1, n.State == "leaving":
	case n.State == "down":
		r.Step = web.Link{Name: "Remove", Address: r.Address + "/remove"}
	case n.State != "draining":
		r.Step = web.Link{Name: "Drain", Address: r.Address + "/drain"}
	case r.State.Word == "Drained":
		r.Step = web.Link{Name: "Stop", Address: r.Address + "/stop"}
	}
	drawShards(c, &r)
	return r
}

// drawShards draws the node's shards as SVG paths: a tall bar for each shard that the node leads, and a short bar
// for each other shard of which it holds a replica.
func drawShards(c *clusterview.State, r *nodeRow) {
	for i, s := range c.DataShards() {
		switch {
		case s.Leader == r.Name && c.Runs(r.Name):
			r.Leads++
			path := &r.LeadPath
			if c.LacksCopy(&s) {
				path = &r.LackPath
			}
			*path += fmt.Sprintf("M%d 0h3v24h-3z", 4*i)
		case slices.Contains(s.Holders(), r.Name):
			r.CopyPath += fmt.Sprintf("M%d 15h3v9h-3z", 4*i)
		}
	}
}

// addNodePage explains how another node joins this cluster.
type addNodePage struct {
	Alone    bool // this node has no address for other nodes yet
	Loopback bool // the cluster runs on one machine
	Self     string
	Name     string // an unused name for the new node
	Cluster  string // the cluster's name
	Join     string
	Nodes    []nodeRow
}

// showAddNode fills in the command for a new node: an unused name, and the addresses of up to three
// running nodes.
func showAddNode(v *web.Visit) (web.View, error) {
	c, err := clusterview.Load(v)
	if err != nil {
		return web.View{}, err
	}
	if len(c.Nodes) == 0 {
		return web.View{}, web.NewError(http.StatusServiceUnavailable, "This node has not joined its cluster yet.")
	}
	p := &addNodePage{
		Alone: c.Nodes[0].State == "alone", Self: web.ShellWord(v.Site.Node),
		Cluster: web.ShellWord(c.Statuses[v.Site.Node].Cluster),
		Nodes:   newClusterPage(c, v.Clock).Nodes,
	}
	var join []string
	for _, n := range c.Nodes {
		if at, err := netip.ParseAddrPort(n.Address); err == nil && c.Runs(n.Name) && len(join) < 3 {
			join = append(join, n.Address)
			p.Loopback = at.Addr().IsLoopback()
		}
	}
	p.Join = web.ShellWord(cmp.Or(strings.Join(join, ","), "FIRST_ADDRESS:7946"))
	for i := len(c.Nodes) + 1; p.Name == "" || c.Statuses[p.Name].Name != ""; i++ {
		p.Name = fmt.Sprint("node-", i)
	}
	return web.View{Template: "add-node", Title: "Add a node", Section: "cluster", Data: p}, nil
}
