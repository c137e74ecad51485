// Package cluster has the pages that show the cluster and its nodes, and that drain, stop and remove a
// node.
package cluster

import (
	"embed"

	"dormouse/node/api/access"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package.
func Area() web.Area {
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"cluster":               {Show: showCluster},
			"cluster/nodes/add":     {Show: showAddNode},
			"cluster/{node}":        {Show: showNode, Actions: map[string]web.FormAction{"keep": cancelDrain}},
			"cluster/{node}/drain":  web.ConfirmationPage(confirmNodeAction("drain", drainQuestion), drainNode),
			"cluster/{node}/stop":   web.ConfirmationPage(showStop, stopNode),
			"cluster/{node}/remove": web.ConfirmationPage(confirmNodeAction("remove", removeQuestion), removeNode),
		},
		MainMenu: web.Menu{
			{
				Order: 90, Name: "Cluster", Address: "cluster", Needs: access.PlatformAdmin, Icon: "cluster",
				Section: "cluster",
			},
		},
		SearchItems: web.Menu{
			{
				Order: 50, Name: "Add a node", Address: "cluster/nodes/add", Needs: access.PlatformAdmin,
				Keywords: "new join server",
			},
			{
				Order: 60, Name: "Drain, stop or remove a node", Address: "cluster", Needs: access.PlatformAdmin,
				Keywords: "shards",
			},
		},
	}
}
