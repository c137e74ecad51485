package admin

import (
	"net/http"

	"dormouse/node/backend"
)

var processPages = map[string]page{
	"GET /cluster/status":              {does: "List the load and the version of all nodes", answer: "NodeStatuses"},
	"GET /cluster/nodes/{name}/status": {does: "Show the load of a node over a day, and its last warnings", answer: "NodeStatus"},
	"POST /cluster/nodes/{name}/stop":  {does: "End the process of a node; refused where a shard would lose its majority"},
}

// processRoutes serves what the running nodes say of themselves.
func (s *site) processRoutes(mux *http.ServeMux, p backend.Processes) {
	list := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		all, err := p.Statuses(r.Context())
		return jsonAnswer(mediaNodes, map[string][]backend.NodeStatus{"nodes": all}, err)
	}
	get := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		status, err := p.Status(r.Context(), r.PathValue("name"))
		return jsonAnswer(mediaNodes, status, err)
	}
	stop := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		return answer{}, p.Stop(r.Context(), r.PathValue("name"))
	}
	for pattern, m := range map[string]methods{
		"/cluster/status":            {http.MethodGet: operate(list)},
		nodesPath + "/{name}/status": {http.MethodGet: operate(get)},
		nodesPath + "/{name}/stop":   {http.MethodPost: operate(stop).audited("node.stopped", nil)},
	} {
		s.mount(mux, pattern, resource{area: "cluster", methods: m}, s.bounded)
	}
}
