package cli

import (
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
	"dormouse/node/api"
)

func init() { register(declareRefusals) }

func declareRefusals(inv *invocation) command {
	var selected selection
	return command{
		Use: "refusals [TEXT]", Short: "show which devices were rejected, and why", Topic: cmdtree.Devices,
		Run: func() error { return inv.listRefusals(&selected) },
		Flags: func(f *flagSet) {
			selected.flags(f)
			inv.jsonFlag(f)
		},
		Long: `A refusal is a record that the server rejected a device, for example because of a wrong key. The command lists the 100 most
recent refusals across all nodes, newest first. With TEXT, it lists only refusals whose endpoint name, PSK identity, address or
device ID contains that text. --device, --group and --filter also choose among these 100.

Only users of the management tenant can see the refusals of unknown devices. A node's refusals are lost when the node stops.`,
	}
}

// listRefusals prints the recently rejected connection attempts of devices. If an argument is given, it
// prints only the attempts whose endpoint name, identity, subject, address or device ID contains that
// text.
func (inv *invocation) listRefusals(selected *selection) error {
	found, err := selected.lookUp(inv)
	if err != nil {
		return err
	}
	query := url.Values{}
	found.addTo(query, "")
	var all api.Refusals
	err = inv.fetch(platform.RefusalsPath, query, &all)
	if err != nil {
		return err
	}
	for _, m := range all.Missing {
		_ = inv.say("The devices that node %s rejected are missing from this list: %s", shown(m.Node), shown(m.Reason))
	}
	rows := [][]string{{"TIME", "ENDPOINT", "PSK ID", "ADDRESS", "PORT OF", "TIMES", "REASON"}}
	matching := all.List[:0]
	for _, r := range all.List {
		searched := strings.Join([]string{r.Endpoint, r.Identity, r.Subject, r.Address, r.Device}, "\n")
		if len(inv.arguments) > 0 && !strings.Contains(searched, inv.arguments[0]) {
			continue
		}
		matching = append(matching, r)
		reason := r.Reason
		if r.Subject != "" {
			reason += " Subject: " + r.Subject
		}
		rows = append(rows, []string{r.Time.Format(time.RFC3339), orNone(r.Endpoint), orNone(r.Identity), r.Address, r.Listener, strconv.Itoa(r.Count), reason})
	}
	return printList(inv, matching, rows)
}
