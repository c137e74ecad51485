package cluster

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ops/health"
	"dormouse/node/ui/parts/clusterview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/chart"
	"dormouse/node/ui/web/words"
)

// nodePage shows one node.
type nodePage struct {
	nodeRow
	Node        *api.Node
	Sentence    string
	Progress    string // of the copying that concerns this node
	AlsoStop    bool   // offer "Stop" beside the next step
	Started     words.Moment
	Charts      []loadChart
	WaitingRoom *clusterview.WaitingRoomView
	Warnings    []noteLine
	CancelDrain string // the command that cancels the drain, or "" if the node is not draining
}

// loadChart is the chart of one metric of a node over the last day.
type loadChart struct {
	Name, Line, Caption string
	Y, X                []string
}

func nodePath(v *web.Visit, below string) string {
	return "/cluster/nodes/" + url.PathEscape(v.PathValue("node")) + below
}

// clusterNode reads the cluster's state, and finds the node that the URL names.
func clusterNode(v *web.Visit) (*clusterview.State, *api.Node, error) {
	c, err := clusterview.Load(v)
	if err != nil {
		return nil, nil, err
	}
	for i := range c.Nodes {
		if c.Nodes[i].Name == v.PathValue("node") {
			return c, &c.Nodes[i], nil
		}
	}
	return nil, nil, web.NewError(http.StatusNotFound, "The cluster has no node named "+v.PathValue("node")+".")
}

// showNode shows a node's state, its warnings and its load over the last day.
func showNode(v *web.Visit) (web.View, error) {
	c, n, err := clusterNode(v)
	if err != nil {
		return web.View{}, err
	}
	var status api.NodeStatus
	if err := v.Get(nodePath(v, "/status"), nil, &status); err != nil {
		return web.View{}, err
	}
	p := &nodePage{
		nodeRow: newNodeRow(c, n), Node: n, Started: v.Clock.Moment(status.Started),
		WaitingRoom: clusterview.NewWaitingRoomView(v.Clock, status),
		Warnings:    noteLines(status.Warnings, v.Clock), Charts: loadCharts(status.Day, v.Clock),
	}
	p.Sentence = "Node " + n.Name + " is " + strings.ToLower(p.State.Word)
	p.AlsoStop = p.Step.Name == "Drain"
	if n.State == "draining" {
		p.CancelDrain = v.CliCommand("members keep " + web.ShellWord(n.Name))
	}
	var progress health.Progress
	if err := v.Get(health.ProgressPath, nil, &progress); err != nil {
		return web.View{}, err
	}
	if p.Copies != int64(n.Replicas) || slices.Contains(progress.Receivers, n.Name) {
		p.Progress = progress.Describe()
	}
	return web.View{Template: "cluster-node", Title: p.Sentence, Section: "cluster", Data: p}, nil
}

// loadCharts draws a node's messages, processor use and memory over the last day. It needs at least
// two samples.
func loadCharts(day []api.NodeLoad, c words.Clock) []loadChart {
	if len(day) < 2 {
		return nil
	}
	draw := func(name string, value func(api.NodeLoad) float64) loadChart {
		points := make([]chart.Point, len(day))
		highest := 0.0
		for i, load := range day {
			points[i], highest = chart.Point{At: load.Time, Value: value(load)}, max(highest, value(load))
		}
		w := chart.Window{
			From: day[0].Time, To: day[len(day)-1].Time, Scale: chart.ScaleOf([]chart.Point{{High: max(highest, 2)}}),
		}
		ch := loadChart{
			Name: name, Line: w.Line(chart.Lines(points)),
			Caption: fmt.Sprintf("The peak was %.0f since %s.", highest, c.At(w.From)),
		}
		for i, label := range w.Scale.Labels() {
			ch.Y = append(ch.Y, strconv.FormatFloat(label, 'f', -1, 64))
			at := w.From.Add(w.To.Sub(w.From) / 2 * time.Duration(i)) // start, middle and end
			ch.X = append(ch.X, c.TimeOfDay(at))
		}
		return ch
	}
	return []loadChart{
		draw("Messages per second", func(l api.NodeLoad) float64 { return l.Messages }),
		draw("Processor, %", func(l api.NodeLoad) float64 { return l.Processor }),
		draw("Memory, MB", func(l api.NodeLoad) float64 { return float64(l.Memory) / 1e6 }),
	}
}

// confirmNodeAction returns the function that shows the confirmation for `dormouse members VERB`.
func confirmNodeAction(
	verb string, question func(c *clusterview.State, name string) web.Confirmation,
) func(*web.Visit) (web.View, error) {
	return func(v *web.Visit) (web.View, error) {
		c, n, err := clusterNode(v)
		if err != nil {
			return web.View{}, err
		}
		q := question(c, n.Name)
		capital := words.Capitalize(verb)
		q.Question = capital + " node " + n.Name + "?"
		q.Button = capital + " the node"
		q.Back = web.Link{Name: "Node " + n.Name, Address: nodeAddress(n.Name)}
		q.Command = v.CliCommand("members " + verb + " " + web.ShellWord(n.Name))
		return web.ConfirmationView(v, access.PlatformAdmin, "cluster", q)
	}
}

func drainQuestion(c *clusterview.State, name string) web.Confirmation {
	successors, _ := c.Heirs(name)
	effect := fmt.Sprintf("Draining moves this node's %s to %s. Devices are not affected, and you can undo the drain.",
		words.Count(c.CountCopies(name), "shard"), words.Count(int64(len(successors)), "other node"))
	return web.Confirmation{Effect: effect, Obstacle: c.AgainstDrain(name)}
}

func stopQuestion(c *clusterview.State, name string) web.Confirmation {
	effect := "The node holds no shards."
	if n := c.CountCopies(name); n > 0 {
		effect = "The node is not drained. The other nodes take over, and " + words.Count(n, "shard") +
			" will be missing a copy until the node is back."
	}
	effect += " Devices and browsers that know only this node's address lose the service." +
		" The node's process exits, and you cannot restart it from the web interface. " +
		"A service manager that is set to always restart it will start it again."
	if !c.Runs(name) {
		return web.Confirmation{Obstacle: "The node is not running."}
	}
	return web.Confirmation{Effect: effect, Obstacle: c.AgainstStop(name)}
}

func removeQuestion(c *clusterview.State, name string) web.Confirmation {
	q := web.Confirmation{
		Effect: "A removed node can never rejoin the cluster with its current data directory. This cannot be undone.",
	}
	copies := c.CountCopies(name)
	if copies > 0 && c.Runs(name) {
		q.Obstacle = "The node is running and still holds data. Drain it first."
		return q
	}
	q.Obstacle = c.AgainstRemove(name)
	if copies > 0 {
		q.Effect = "The other nodes replace this node's copies of " + words.Count(copies, "shard") + ". " + q.Effect
	}
	if cost := api.CostOfFailure(c.CountMembers(name)); cost != "" {
		q.Effect += " " + cost
	}
	return q
}

func drainNode(v *web.Visit) (string, error) {
	c, n, err := clusterNode(v)
	if err != nil {
		return "", err
	}
	if against := c.AgainstDrain(n.Name); against != "" { // the cluster may have changed since the confirmation page
		return "", web.NewError(http.StatusConflict, against)
	}
	return nodeAddress(n.Name), v.Do(http.MethodPost, nodePath(v, "/drain"), nil, nil)
}

func cancelDrain(v *web.Visit) (string, error) {
	return "", v.Do(http.MethodDelete, nodePath(v, "/drain"), nil, nil)
}

func removeNode(v *web.Visit) (string, error) {
	return web.Root + "cluster", v.Do(http.MethodPost, nodePath(v, "/remove"), nil, nil)
}

// stopNode stops a node. If the stopped node is the one that serves this request, stopNode does not redirect,
// because the node might no longer respond to the next request.
func stopNode(v *web.Visit) (string, error) {
	err := v.Do(http.MethodPost, nodePath(v, "/stop"), nil, nil)
	if err == nil && v.PathValue("node") == v.Site.Node {
		err = web.ErrShowFormAgain
	}
	return nodeAddress(v.PathValue("node")), err
}

// showStop asks for confirmation before a node is stopped. If the node that serves this request has just been told
// to stop, it shows a final page that says so.
func showStop(v *web.Visit) (web.View, error) {
	if v.Method == http.MethodPost && v.FormError == nil {
		return web.View{Template: "node-stopping", Title: "This node is stopping", Section: "cluster"}, nil
	}
	return confirmNodeAction("stop", stopQuestion)(v)
}
