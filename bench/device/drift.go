package device

import (
	"fmt"
	"slices"
	"time"

	"dormouse/bench/device/lot"
	"dormouse/bench/device/objects"
	"dormouse/codec/lwm2m"
)

// Drift says when a device undoes the settings that a server wrote. It does so again and again.
// A setting is any resource outside the objects for firmware and software.
type Drift struct {
	After      time.Duration // since the last write; 0: not by time
	AtRegister bool          // before each Register
	Share      float64       // of the devices, drawn by their seeds; 0: all
}

func (d Drift) validate() error {
	if d.After < 0 || !(d.Share >= 0 && d.Share <= 1) {
		return fmt.Errorf("device: the drift delay (%v) must not be negative, "+
			"and the fraction of drifting devices (%v) must be between 0 and 1", d.After, d.Share)
	}
	return nil
}

// overwritten is a resource, and the instance that had its value before the server wrote.
type overwritten struct {
	path   lwm2m.Path
	before *objects.Instance
}

func isSetting(p lwm2m.Path) bool { return p.Len() >= 3 && p.Object() != 5 && p.Object() != 9 }

// snapshot returns the instances that a write of nodes would change, one for each node.
func (c *Client) snapshot(nodes []lwm2m.Node) []*objects.Instance {
	before := make([]*objects.Instance, len(nodes))
	for i, n := range nodes {
		before[i] = c.tree.Instance(n.Path)
	}
	return before
}

// settingsWritten reports each written setting. A device that drifts remembers the old values.
func (c *Client) settingsWritten(now time.Time, nodes []lwm2m.Node, before []*objects.Instance) {
	d := c.product.options.Drift
	drifts := (d.After > 0 || d.AtRegister) && lot.Drifts.Hits(c.seed, d.Share)
	for i, n := range nodes {
		if !isSetting(n.Path) {
			continue
		}
		c.tell(now, Event{Kind: Written, Path: n.Path.String(), Value: n.Value.String()})
		if !drifts {
			continue
		}
		resource := n.Path.Prefix(3)
		if !slices.ContainsFunc(c.overwritten, func(o overwritten) bool { return o.path == resource }) {
			c.overwritten = append(c.overwritten, overwritten{resource, before[i]})
		}
		if d.After > 0 {
			c.driftAt = now.Add(d.After)
		}
	}
}

// drift puts the old values back.
func (c *Client) drift(now time.Time) {
	for _, o := range c.overwritten {
		instance := c.tree.Instance(o.path)
		if instance == nil { // it was deleted
			continue
		}
		if old, had := o.before.Resource(o.path.Resource()); had {
			instance = instance.With(old)
		} else {
			instance = instance.Without(old.ID)
		}
		c.tree.Put(o.path.Object(), instance)
		c.tell(now, Event{Kind: Drifted, Path: o.path.String()})
	}
	c.overwritten = nil
	c.driftAt = time.Time{}
}
