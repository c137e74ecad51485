package cluster

import (
	"slices"

	"dormouse/node/api"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/manual"
)

// The remedy of a finding is written for the command line. The cluster page adds links to the places where the user can act,
// and has its own words for the remedies that need no command.

// remedy is what the page adds to the findings with one code.
type remedy struct {
	advice string // replaces the finding's own remedy, unless it is empty
	link   web.Link
}

const watchShards = "Wait, and do not stop any node in the meantime. The section Nodes shows the progress."

var (
	backupGuide        = web.Link{Name: "How to schedule backups", Address: manual.Address("backup#scheduled-backups")}
	serverCertificates = web.Link{Name: "Server certificates", Address: web.Root + "certificates/servers"}
	newBackupToken     = remedy{
		"Create a token with the permission backup:create, give it to the scheduled backup, and run that backup once.",
		web.Link{Name: "Tokens", Address: web.Root + "people/tokens"},
	}
)

// remedies holds the page's additions by the code of a finding.
var remedies = map[string]remedy{
	"drained":       {advice: "Remove a stopped node on its page."},
	"draining":      {advice: "Once a node is drained, stop it and remove it on its page. You can also undo the drain there."},
	"repairing":     {advice: watchShards},
	"copies_behind": {advice: watchShards},
	"zone_needed":   {advice: "Start any nodes that are down, finalize any upgrade, and wait until all replicas have moved and caught up."},
	"two_nodes":     {link: web.Link{Name: "Add a node", Address: web.Root + "cluster/nodes/add"}},

	"backup_token_expired":  newBackupToken,
	"backup_token_expiring": newBackupToken,
	"no_backup":             {link: backupGuide},
	"old_backup":            {link: backupGuide},
	"not_finalized":         {link: web.Link{Name: "How to upgrade", Address: manual.Address("upgrading#upgrade-procedure")}},

	"public_host_not_named": {
		"Add a certificate for that name, and make it the default if devices do not send SNI.", serverCertificates,
	},
	"server_certificate_expired":  {link: serverCertificates},
	"server_certificate_expiring": {link: serverCertificates},
}

// findingView is a finding as the cluster page shows it.
type findingView struct {
	api.RatedFinding
	Advice string // "" if the page shows the finding's own remedy
	Links  []web.Link
}

// maxLinkedNodes limits the links to nodes below one finding.
const maxLinkedNodes = 8

// Findings returns the findings of the diagnosis with the page's advice and links.
func (p *clusterPage) Findings() (list []findingView) {
	rows := slices.Concat(p.Nodes, p.Folded)
	for _, f := range p.Diagnosis.Findings {
		r := remedies[f.Code]
		shown := findingView{RatedFinding: f, Advice: r.advice}
		if r.link.Address != "" {
			shown.Links = append(shown.Links, r.link)
		}
		for _, name := range f.Nodes[:min(len(f.Nodes), maxLinkedNodes)] {
			if slices.ContainsFunc(rows, func(row nodeRow) bool { return row.Name == name }) {
				shown.Links = append(shown.Links, web.Link{Name: "Node " + name, Address: nodeAddress(name)})
			}
		}
		list = append(list, shown)
	}
	return list
}
