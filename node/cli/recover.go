package cli

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"dormouse/node/backend"
	"dormouse/node/internal/front/cmdtree"
)

func init() {
	register(declareUnsafeRecover)
	register(declareReload)
}

func declareUnsafeRecover(p *people) command {
	c := &clusterCommand{people: p}
	var accepted bool
	return command{
		Use: "unsafe-recover SHARD", Short: "revive a shard that has lost its majority", Topic: cmdtree.Cluster,
		Long: `SHARD is a number, system, or all for every shard that has most of its voters down.
The node that you call becomes the only voter, and other nodes join it by themselves. Call the node with the most recent copy:
data that only the lost nodes had is gone, even if it was acknowledged. Never start the lost nodes with their old data again.`,
		Run: func() error { return c.recover(accepted) },
		Flags: func(f *flagSet) {
			f.BoolVar(&accepted, "i-accept-data-loss", false, "confirm that data may be lost; required")
		},
	}
}

func (c *clusterCommand) recover(accepted bool) error {
	switch {
	case !accepted:
		return wrong("data may be lost: say --i-accept-data-loss")
	case c.arguments[0] == "all":
		return c.recoverAll()
	}
	if err := c.recoverShard(c.arguments[0]); err != nil {
		return err
	}
	fmt.Fprintf(c.Err, "Shard %s goes on with what this node has.\n", shown(c.arguments[0]))
	return nil
}

func (c *clusterCommand) recoverShard(shard string) error {
	_, err := c.api.do(http.MethodPost, shardsPath+"/"+url.PathEscape(shard)+"/unsafe-recover", []byte(`{"confirm":"data may be lost"}`))
	return err
}

// recoverAll recovers the shards that have lost their majority, the system group first.
// It may be run again, and at each node that is left.
func (c *clusterCommand) recoverAll() (err error) {
	var layout backend.Layout
	if layout.Nodes, _, err = c.nodes(); err != nil {
		return err
	}
	if layout.Shards, _, err = c.groups(); err != nil {
		return err
	}
	recovered := 0
	var elsewhere []string
	for _, g := range layout.Shards {
		switch {
		case layout.HasMajority(&g):
		case len(g.Voters) == 0: // the node knows no voters of a shard that it has no copy of
			elsewhere = append(elsewhere, g.Shard)
		default:
			if err := c.recoverShard(g.Shard); err != nil {
				return fmt.Errorf("%s recovered, then shard %s failed: %w", countOf(int64(recovered), "shard"), g.Shard, err)
			}
			recovered++
		}
	}
	if recovered == 0 && len(elsewhere) == 0 {
		return errors.New("every shard has its majority: nothing was changed")
	}
	fmt.Fprintf(c.Err, "Shards that go on with what this node has: %d.\n", recovered)
	if len(elsewhere) > 0 {
		return fmt.Errorf("this node has no copy of the shards %s: run the command against each other node that is left, "+
			"and restore a backup if none has them", strings.Join(elsewhere, ", "))
	}
	fmt.Fprintln(c.Err, "Never start the lost nodes with their old data. Remove them, then let empty nodes join:")
	for _, n := range layout.Nodes {
		if n.State == "down" {
			fmt.Fprintf(c.Err, "  dormouse members remove %s\n", shown(n.Name))
		}
	}
	return nil
}

func declareReload(p *people) command {
	c := &clusterCommand{people: p}
	return command{
		Use: "reload", Short: "make all nodes reread settings, keys and certificates", Topic: cmdtree.Cluster, Run: c.reload,
		Long: `Limits apply at once. The log of each node names the settings that need a restart.

To replace the cluster key or the seal key, edit its file on every node three times, and reload after each: add the new key after the old one,
then move it to the front, then remove the old key. Go on only when dormouse doctor finds nothing.`,
	}
}

func (c *clusterCommand) reload() error {
	if _, err := c.api.do(http.MethodPost, "/cluster/keys", nil); err != nil {
		return err
	}
	fmt.Fprintln(c.Err, "All nodes have read their settings, keys and certificates. The log of each names the settings that need a restart.")
	return nil
}
