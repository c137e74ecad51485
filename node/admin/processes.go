package admin

import (
	"net/http"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// processRoutes returns the API routes that report the status of the running nodes and stop a node, or
// nil if p is nil.
func (s *site) processRoutes(p api.Processes) []route {
	if p == nil {
		return nil
	}
	list := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		all, err := p.Statuses(r.Context())
		return jsonAnswer(mediaNodes, map[string][]api.NodeStatus{"nodes": all}, err)
	}
	get := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		status, err := p.Status(r.Context(), r.PathValue("name"))
		return jsonAnswer(mediaNodes, status, err)
	}
	stop := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		return answer{}, p.Stop(r.Context(), r.PathValue("name"))
	}
	return inArea("cluster", []route{
		{id: "getNodeStatus", method: "GET", path: nodesPath + "/{name}/status", serve: operate(get), scope: denied,
			purpose: access.ForRescue, summary: "Show a node's load over the last day, and its latest warnings", answer: nodeStatusSchema},
		{id: "stopNode", method: "POST", path: nodesPath + "/{name}/stop", serve: operate(stop), scope: denied,
			summary: "Stop a node's process; the request is rejected if a shard would lose the majority of its replicas", audit: "node.stopped"},
		{id: "listNodeStatuses", method: "GET", path: "/cluster/status", serve: operate(list), scope: denied,
			purpose: access.ForRescue, summary: "List the load and the version of all nodes", answer: listSchema("NodeStatuses", "nodes", nodeStatusSchema)},
	})
}

var (
	nodeLoadSchema = schemaOf[api.NodeLoad]("NodeLoad", notes{
		"messages":  "The number of datagrams received per second.",
		"processor": "CPU usage, as a percentage of the cores that the node may use.",
		"memory":    "The memory in use, in bytes.",
		"data":      "The size of the node's data on disk, in bytes.",
		"free":      "The free disk space in bytes, or -1 if it is unknown.",
	})
	waitingRoomSchema = schemaOf[api.WaitingRoom]("WaitingRoom", notes{
		"devices":     "The number of devices currently waiting in the node's overload queue. Peak values and drop counts cover the last 24 hours.",
		"waitSeconds": "How long the oldest datagram in the overload queue has waited, in seconds.",
		"shed":        "The number of datagrams that were dropped because the overload queue had no room.",
		"expired":     "The number of datagrams that were dropped because they waited too long.",
	})
	nodeStatusSchema = schemaOf[api.NodeStatus]("NodeStatus", notes{"missing": "The reason why the node did not respond."}).
				member("load", nodeLoadSchema).
				member("day", nodeLoadSchema).
				member("waitingRoom", waitingRoomSchema)
)
