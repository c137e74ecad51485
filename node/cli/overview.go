package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/internal/cmdtree"
)

func init() { register(declareOverview) }

func declareOverview(inv *invocation) command {
	return command{
		Use: "overview", Short: "count the devices by state, and list their problems", Topic: cmdtree.Devices, Run: inv.overview,
		Long: `Late, lost and refused devices are grouped by what they have in common. The column FILTER has the filter words that find a group.
"unlisted" counts refused endpoints that have a key and never registered; dormouse refusals names them.`,
	}
}

// overview prints the number of devices in each state, and a table of their problems.
func (inv *invocation) overview() error {
	o, err := inv.awaitOverview()
	if err != nil {
		return err
	}
	for _, m := range o.Missing {
		_ = inv.say("The devices of %d shards are missing: %s", len(m.Shards), shown(m.Reason))
	}
	counts := []string{fmt.Sprint("Devices: ", o.Total)}
	for _, state := range words.States {
		if n := o.States[state]; n > 0 {
			counts = append(counts, fmt.Sprint(state, ": ", n))
		}
	}
	if _, err := fmt.Fprintln(inv.Out, strings.Join(counts, ", ")); err != nil || len(o.Problems) == 0 {
		return err
	}
	out := columns{out: inv.Out}
	err = out.row("DEVICES", "PROBLEM", "SHARED", "PUT ASIDE BY", "FILTER")
	for _, g := range o.Problems {
		asideBy := ""
		if g.Aside != nil {
			asideBy = g.Aside.By
		}
		shared := cmp.Or(g.Cause, g.Shared.Value)
		err = cmp.Or(err, out.row(strconv.FormatInt(g.Count, 10), string(g.Kind), orNone(shared), orNone(asideBy), orNone(g.Filter)))
	}
	return out.end(err)
}

// awaitOverview polls the overview until the nodes have counted all devices. It needs no pause, because
// the nodes delay each answer while they count.
func (inv *invocation) awaitOverview() (backend.Overview, error) {
	for range 200 {
		var o backend.Overview
		text, err := inv.api.do(http.MethodGet, backend.OverviewPath, nil)
		if err == nil {
			err = json.Unmarshal(text, &o)
		}
		if err != nil || o.Counting == 0 {
			return o, err
		}
	}
	return backend.Overview{}, fmt.Errorf("the nodes are still counting the devices: try again")
}
