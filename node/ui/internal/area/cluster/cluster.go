package ui

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"dormouse/actors/access"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

func init() {
	pages["cluster"] = page{show: showCluster}
	pages["cluster/nodes/add"] = page{show: showAddNode}
	mainMenu.add(menuItem{order: 90, name: "Cluster", address: "cluster", needs: access.PlatformAdmin, icon: "cluster", section: "cluster"})
	searchItems.add(menuItem{order: 50, name: "Add a node", address: "cluster/nodes/add", needs: access.PlatformAdmin, keywords: "new join server"})
	searchItems.add(menuItem{order: 60, name: "Drain, stop or remove a node", address: "cluster", needs: access.PlatformAdmin, keywords: "shards"})
}

// clusterPage shows whether all shards are served, and whether a node can safely be stopped.
type clusterPage struct {
	Sentence, Detail string
	Diagnosis        backend.Diagnosis
	Nodes, Folded    []nodeRow
	LastShard, Width int
	Moves            []string
	MoreMoves        int
	Changes          []changeLine
}

// nodeRow is a node as the cluster page shows it. Its figures are empty if the node did not report
// them.
type nodeRow struct {
	Name, Address, Where                    string
	State                                   state
	Messages, Processor, Memory, Data, Free string
	Version                                 string
	Step                                    pageLink // the next step toward removing the node
	Leads, Copies                           int64
	LeadPath, LackPath, CopyPath            string // SVG paths; a shard is 4 units wide
}

const (
	// maxUnfoldedNodes limits the nodes that the page shows without a click.
	maxUnfoldedNodes = 40
	maxShownMoves    = 10
)

func nodeAddress(name string) string { return Root + "cluster/" + url.PathEscape(name) }

func showCluster(v *visit) (view, error) {
	c, err := v.clusterState()
	if err != nil {
		return view{}, err
	}
	p := newClusterPage(c, v.clock)
	if err := v.get(backend.DoctorPath, nil, &p.Diagnosis); err != nil {
		return view{}, err
	}
	return view{template: "cluster", title: "Cluster", section: "cluster", data: p}, nil
}

// newClusterPage builds the page. If there are too many nodes to show unfolded, those with problems
// come first.
func newClusterPage(c *clusterState, clock words.Clock) *clusterPage {
	shards, moves := len(c.dataShards()), c.moves()
	p := &clusterPage{
		Sentence: c.headline(), Detail: c.advice(), LastShard: shards - 1, Width: 4 * shards,
		Moves: moves[:min(len(moves), maxShownMoves)], MoreMoves: max(0, len(moves)-maxShownMoves),
	}
	var well []nodeRow
	for i := range c.Nodes {
		if row := c.newNodeRow(&c.Nodes[i]); len(c.Nodes) > maxUnfoldedNodes && row.State.Kind == "ok" {
			well = append(well, row)
		} else {
			p.Nodes = append(p.Nodes, row)
		}
	}
	p.Nodes = append(p.Nodes, well...)
	if len(p.Nodes) > maxUnfoldedNodes {
		p.Nodes, p.Folded = p.Nodes[:maxUnfoldedNodes], p.Nodes[maxUnfoldedNodes:]
	}
	p.Changes = noteLines(c.changes(), clock)
	return p
}

func noteLines(notes []backend.Note, c words.Clock) (lines []changeLine) {
	for _, note := range notes {
		lines = append(lines, changeLine{At: c.Moment(note.Time), Text: note.Text})
	}
	return lines
}

// newNodeRow builds the row of a node, with the next step toward removing it: drain, stop or
// remove.
func (c *clusterState) newNodeRow(n *backend.Node) nodeRow {
	status := c.statuses[n.Name]
	r := nodeRow{Name: n.Name, Address: nodeAddress(n.Name), State: c.nodeState(n), Version: status.Version, Copies: c.countCopies(n.Name)}
	where := []string{n.Address, n.Zone}
	if n.Self {
		where = append(where, "you are here")
	}
	r.Where = strings.Join(slices.DeleteFunc(where, func(s string) bool { return s == "" }), ", ")
	if load := status.Load; !load.Time.IsZero() {
		r.Messages, r.Processor = words.Number(int64(math.Round(load.Messages)))+"/s", fmt.Sprintf("%.0f %%", load.Processor)
		r.Memory, r.Data = words.Bytes(load.Memory), words.Bytes(load.Data)
		if load.Free >= 0 {
			r.Free = words.Bytes(load.Free)
		}
	}
	switch {
	case len(c.Nodes) == 1, n.State == "leaving":
	case n.State == "down":
		r.Step = pageLink{"Remove", r.Address + "/remove"}
	case n.State != "draining":
		r.Step = pageLink{"Drain", r.Address + "/drain"}
	case r.State.Word == "Drained":
		r.Step = pageLink{"Stop", r.Address + "/stop"}
	}
	c.drawShards(&r)
	return r
}

// drawShards draws the node's shards as SVG paths: a tall bar for each that it leads, and a short
// one for each other copy.
func (c *clusterState) drawShards(r *nodeRow) {
	for i, s := range c.dataShards() {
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
func showAddNode(v *visit) (view, error) {
	c, err := v.clusterState()
	if err != nil {
		return view{}, err
	}
	if len(c.Nodes) == 0 {
		return view{}, &pageError{Status: http.StatusServiceUnavailable, Message: "This node has not joined its cluster yet."}
	}
	p := &addNodePage{
		Alone: c.Nodes[0].State == "alone", Self: shellWord(v.site.Node), Cluster: shellWord(c.statuses[v.site.Node].Cluster),
		Nodes: newClusterPage(c, v.clock).Nodes,
	}
	var join []string
	for _, n := range c.Nodes {
		if at, err := netip.ParseAddrPort(n.Address); err == nil && c.Runs(n.Name) && len(join) < 3 {
			join, p.Loopback = append(join, n.Address), at.Addr().IsLoopback()
		}
	}
	p.Join = shellWord(cmp.Or(strings.Join(join, ","), "FIRST_ADDRESS:7946"))
	for i := len(c.Nodes) + 1; p.Name == "" || c.statuses[p.Name].Name != ""; i++ {
		p.Name = fmt.Sprint("node-", i)
	}
	return view{template: "add-node", title: "Add a node", section: "cluster", data: p}, nil
}
