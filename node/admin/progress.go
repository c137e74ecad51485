package admin

import (
	"context"
	"net/http"

	"dormouse/node/api/access"
	"dormouse/node/ops/health"
)

// ProgressRoutes returns the API route that shows how far the copying of replicas has come.
func ProgressRoutes(read func(context.Context) (health.Progress, error)) RouteSet {
	show := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		progress, err := read(r.Context())
		return jsonAnswer(mediaNodes, progress, err)
	}
	return RouteSet{func(*site) []route {
		return inArea("cluster", []route{
			{id: "getClusterProgress", method: "GET", path: health.ProgressPath, serve: operate(show), purpose: access.ForRescue, scope: denied,
				summary: "Show the progress of copying replicas for a join, a drain or a repair", answer: clusterProgressSchema},
		})
	}}
}

var clusterProgressSchema = schemaOf[health.Progress]("ClusterProgress", notes{
	"replicasLeft": "The replicas that are being copied or are waiting for their turn. It is 0 if there is nothing to copy.",
	"bytesDone":    "The bytes that have been copied, including the replicas that are finished.",
	"bytesTotal":   "The estimated size of all finished, running and waiting copies.",
	"secondsLeft":  "The estimated remaining time. It is omitted while it is unknown.",
	"receivers":    "The nodes that still have replicas to receive.",
	"waitsFor":     "The receivers that are not running, or that lack disk space.",
	"partial":      "Some bytes are not counted, because a shard has no leader, or a node did not respond or runs an earlier release.",
})
