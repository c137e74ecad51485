package backup

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/node/ops/peers"
)

// report is what a waiting node says about itself.
type report struct {
	PartRecord
	ID      ids.Node       `json:"id"`
	Name    string         `json:"name"`
	Zone    string         `json:"zone"`
	Address netip.AddrPort `json:"address"`
	Reads   [2]int         `json:"reads"` // the oldest and the newest format level

	ClusterKeys string `json:"clusterKeys,omitempty"` // as in AssemblyOptions
}

func newReport(r PartRecord, self peers.Record, clusterKeys string) report {
	return report{r, self.ID, self.Name, self.Zone, self.Addr, [2]int{int(self.Reads.Oldest), int(self.Reads.Newest)}, clusterKeys}
}

func (r report) member() peers.Record {
	return peers.Record{
		ID: r.ID, Name: r.Name, Zone: r.Zone, Addr: r.Address, Weight: 1,
		Reads: format.Range{Oldest: format.Level(r.Reads[0]), Newest: format.Level(r.Reads[1])},
	}
}

// mismatch explains why a node's part does not belong to the same restore as first, or returns "".
func (r report) mismatch(first report) string {
	differs := func(pattern string, own, wanted any) string {
		return fmt.Sprintf("Node %s "+pattern+", but node %s "+pattern+".", r.Name, own, first.Name, wanted)
	}
	switch {
	case r.Cluster != first.Cluster:
		return differs("has a backup of the cluster %s", r.Cluster, first.Cluster)
	case !r.Backup.Equal(first.Backup):
		return differs("has the backup of %s", r.Backup.UTC().Format(time.RFC3339Nano), first.Backup.UTC().Format(time.RFC3339Nano))
	case r.Part.Count != first.Part.Count:
		return differs("has part %v", r.Part, first.Part)
	case r.Flags != first.Flags:
		return differs("was restored with %s", cmp.Or(r.Flags, "the default flags"), cmp.Or(first.Flags, "the default flags"))
	case r.MissingKey != first.MissingKey:
		return fmt.Sprintf("Nodes %s and %s were restored with different seal keys.", r.Name, first.Name)
	case r.ClusterKeys != first.ClusterKeys:
		return fmt.Sprintf("Nodes %s and %s have different keys in their --cluster-key-file. Correct the file, and restart the node.", r.Name, first.Name)
	case r.SystemDigest != first.SystemDigest:
		return fmt.Sprintf("Nodes %s and %s have different system data, probably because different releases restored them.", r.Name, first.Name)
	}
	return ""
}

// forgetAfter is how long a report counts.
const forgetAfter = 5 * time.Second

const confirming = "All parts have been reported, and the nodes are confirming them."

// rollCall is the state of the node with part 1 while it waits for the other parts.
type rollCall struct {
	first         report
	present       map[netip.AddrPort]presence
	completeSince time.Time // zero unless the present nodes have all parts
}

type presence struct {
	report
	heard time.Time
}

func newRollCall(first report) *rollCall {
	return &rollCall{first: first, present: map[netip.AddrPort]presence{}}
}

func (c *rollCall) note(now time.Time, r report) {
	if c.present[r.Address].ID != r.ID {
		c.completeSince = time.Time{}
	}
	c.present[r.Address] = presence{r, now}
}

// decide returns the reports of all parts in order, or else sentences that say what is missing. Each node must
// report again after the last one has arrived, so that a node that has just been stopped does not count.
func (c *rollCall) decide(now time.Time) (all []report, obstacles string) {
	c.note(now, c.first)
	maps.DeleteFunc(c.present, func(_ netip.AddrPort, p presence) bool { return now.Sub(p.heard) > forgetAfter })
	for _, p := range c.present {
		all = append(all, p.report)
	}
	slices.SortFunc(all, func(a, b report) int {
		return cmp.Or(cmp.Compare(a.Part.Number, b.Part.Number), a.Address.Compare(b.Address))
	})
	if sentences := c.obstacles(all); len(sentences) > 0 {
		c.completeSince = time.Time{}
		return nil, strings.Join(sentences, " ")
	}
	if c.completeSince.IsZero() {
		c.completeSince = now
	}
	if slices.ContainsFunc(all, func(r report) bool { return c.present[r.Address].heard.Before(c.completeSince) }) {
		return nil, confirming
	}
	return all, ""
}

func (c *rollCall) obstacles(all []report) (sentences []string) {
	holders := map[int]string{}
	addresses := map[string]netip.AddrPort{}
	for _, r := range all {
		if other, isTaken := addresses[r.Name]; isTaken {
			sentences = append(sentences, fmt.Sprintf("The nodes at %s and %s both have the name %s.", other, r.Address, r.Name))
		}
		addresses[r.Name] = r.Address
		if why := r.mismatch(c.first); why != "" {
			sentences = append(sentences, why)
		} else if other, isTaken := holders[r.Part.Number]; isTaken {
			sentences = append(sentences, fmt.Sprintf("Nodes %s and %s both have part %v.", other, r.Name, r.Part))
		} else {
			holders[r.Part.Number] = r.Name
		}
	}
	var missing []string
	for number := 1; number <= c.first.Part.Count; number++ {
		if _, found := holders[number]; !found {
			missing = append(missing, strconv.Itoa(number))
		}
	}
	if len(missing) > 0 {
		sentences = append(sentences, fmt.Sprintf("Missing parts: %s (of %d).", strings.Join(missing, ", "), c.first.Part.Count))
	}
	return sentences
}
