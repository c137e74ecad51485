package cli

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/node/api"
)

func init() {
	registerWithoutTenant(declareUnsafeRecover)
	registerWithoutTenant(declareReload)
}

func declareUnsafeRecover(p *people) command {
	c := &clusterCommand{people: p}
	return command{
		Use: "unsafe-recover SHARD", Short: "recover a shard that has lost most of its replicas", Topic: cmdtree.Cluster,
		Long: `This command can lose data. A shard is a fixed part of the devices, with all of their data. SHARD is a shard number,
the word system for the shard that stores users and settings, or the word all for every shard in which most of the voting
replicas are down.

The node to which you send dormouse unsafe-recover becomes the shard's only voting replica, and other nodes then join the shard
automatically. Choose the node with the most recent copy of the data, because data that existed only on the failed nodes is lost,
even if it was acknowledged. Never start the failed nodes again with their old data directories.`,
		Run: c.recover,
		Flags: func(f *flagSet) {
			f.BoolVar(&c.acceptsLoss, "i-accept-data-loss", false, "the same as --confirm lose-writes")
		},
	}
}

func (c *clusterCommand) recover() error {
	if c.arguments[0] == "all" {
		return c.recoverAll()
	}
	if err := c.recoverShard(c.arguments[0]); err != nil {
		return err
	}
	fmt.Fprintf(c.Err, "Shard %s was recovered, and continues with the data on this node.\n", shown(c.arguments[0]))
	return nil
}

func (c *clusterCommand) recoverShard(shard string) error {
	_, err := c.api.do(http.MethodPost, shardsPath+"/"+url.PathEscape(shard)+"/unsafe-recover", c.consentToLoss())
	return err
}

// consentToLoss returns the body of a request that loses data. It confirms the loss if the user has accepted it.
func (c *clusterCommand) consentToLoss() []byte {
	if c.acceptsLoss {
		return []byte(`{"confirm":"data may be lost"}`)
	}
	return []byte(`{}`)
}

// recoverAll recovers the shards that have lost their majority, the system group first.
// It may be run again, and at each node that is left.
func (c *clusterCommand) recoverAll() (err error) {
	var layout api.Layout
	if layout.Nodes, _, err = c.nodes(); err != nil {
		return err
	}
	if layout.Shards, _, err = c.groups(); err != nil {
		return err
	}
	recovered := 0
	var elsewhere []string
	var refusals error // another node can recover these shards
	for _, g := range layout.Shards {
		switch {
		case layout.HasMajority(&g):
		case len(g.Voters) == 0: // the node knows no voters of a shard that it has no copy of
			elsewhere = append(elsewhere, g.Shard)
		default:
			err := c.recoverShard(g.Shard)
			if errors.Is(err, errNotConfirmed) {
				return err
			}
			c.acceptsLoss = true // the user is asked once for all shards
			if statusOf(err) == http.StatusConflict {
				refusals = errors.Join(refusals, err)
				continue
			} else if err != nil {
				return fmt.Errorf("%s recovered, but then the recovery of shard %s failed: %w", human.Count(int64(recovered), "shard"), g.Shard, err)
			}
			recovered++
		}
	}
	if recovered == 0 && len(elsewhere) == 0 && refusals == nil {
		return errors.New("no shard needs to be recovered, because every shard still has a majority of its replicas; nothing was changed")
	}
	fmt.Fprintf(c.Err, "Shards recovered from the data on this node: %d.\n", recovered)
	if len(elsewhere) > 0 {
		refusals = errors.Join(refusals, fmt.Errorf("this node has no replica of the shards %s: run the command against each of the other remaining nodes, "+
			"and restore a backup if no node has these shards", strings.Join(elsewhere, ", ")))
	}
	if refusals != nil {
		return refusals
	}
	fmt.Fprintln(c.Err, "Never start the failed nodes again with their old data. Remove them from the cluster, and then add nodes with "+
		"empty data directories:")
	for _, n := range layout.Nodes {
		if n.State == "down" {
			_ = c.say("  %s", c.hint("members remove", shown(n.Name)))
		}
	}
	return nil
}

func declareReload(p *people) command {
	c := &clusterCommand{people: p}
	return command{
		Use: "reload", Short: "make all nodes reread settings, keys and certificates", Topic: cmdtree.Cluster, Run: c.reload,
		Long: `Changed limits take effect immediately. Some other settings take effect only after a restart; each node lists them in its log.

The cluster key encrypts gossip and datagrams between nodes, and the seal key encrypts stored secrets.
To replace either key, edit the key's file on every node in three steps, and run dormouse reload after each step.
First add the new key after the old key, then move the new key to the front, and finally remove the old key.
Continue with the next step only when dormouse doctor reports no problems.`,
	}
}

func (c *clusterCommand) reload() error {
	return c.askAndSay(http.MethodPost, "/cluster/keys", nil, "All nodes have reloaded their settings, keys and certificates. If a changed setting requires a restart, each "+
		"node lists it in its log.")
}
