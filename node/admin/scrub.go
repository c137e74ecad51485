package admin

import (
	"context"
	"net/http"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/ops/repair"
)

// ScrubRoutes returns the API routes that verify the stored data, and that discard a replica which differs.
func ScrubRoutes(service repair.ScrubAPI, discardReplica func(ctx context.Context, node string, shard ids.Shard) error) RouteSet {
	const confirmation = `{"confirm":"` + confirmLoss + `"}`
	respondWith := func(get func(context.Context) (repair.ScrubStatus, error)) func(http.ResponseWriter, *http.Request) (answer, error) {
		return func(_ http.ResponseWriter, r *http.Request) (answer, error) {
			status, err := get(r.Context())
			return jsonAnswer("", status, err)
		}
	}
	discard := func(w http.ResponseWriter, r *http.Request) (answer, error) {
		shard, err := parseShard(r.PathValue("id"))
		if err != nil {
			return answer{}, err
		}
		body, err := readBody(w, r)
		if err != nil {
			return answer{}, err
		}
		err = requireAcceptedLoss(r, body, platform.Effect{
			Code:    "discard-replica",
			Message: "Whatever only this replica has stored is lost. To keep it, first stop the node and run dormouse salvage on its data directory.",
		})
		if err != nil {
			return answer{}, err
		}
		return answer{}, discardReplica(r.Context(), r.PathValue("name"), shard)
	}
	return RouteSet{func(*site) []route {
		return inArea("cluster", []route{
			{id: "getScrub", method: "GET", path: repair.ScrubPath, serve: operate(respondWith(service.Status)), scope: denied,
				purpose: access.ForRescue, summary: "Show the progress and the findings of the running or the last scrub", answer: scrubSchema},
			{id: "startScrub", method: "POST", path: repair.ScrubPath, serve: operate(respondWith(service.Start)), scope: denied,
				summary: "Make all nodes verify their files and compare their replicas now", answer: scrubSchema, audit: "scrub.started"},
			{id: "discardReplica", method: "POST", path: "/cluster/shards/{id}/replicas/{name}/discard", serve: operate(discard), scope: denied,
				summary: "Begin to replace a node's differing replica with a copy of the leader's; data may be lost",
				body:    shared("Confirmation"), example: confirmation, audit: "replica.discarded"},
		})
	}}
}

var scrubSchema = schemaOf[repair.ScrubStatus]("Scrub", notes{
	"totalBytes":  "The size of the table files on all nodes.",
	"totalShards": "The number of shards including the system group, or 0 on a single node.",
})
