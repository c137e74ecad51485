package admin

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/node/backend"
)

const (
	nodesPath  = "/cluster/nodes"
	mediaNodes = "cluster"
)

// operate is for who runs the cluster.
func operate(h handler) *method { return need(access.PlatformAdmin, h) }

func (s *site) clusterRoutes(mux *http.ServeMux) {
	for pattern, r := range map[string]methods{
		nodesPath:                             {http.MethodGet: operate(s.listNodes)},
		nodesPath + "/{name}":                 {http.MethodGet: operate(s.getNode)},
		nodesPath + "/{name}/drain":           {http.MethodPost: operate(s.drainNode(false)).audited("node.drained", nil), http.MethodDelete: operate(s.drainNode(true)).audited("node.kept", nil)},
		nodesPath + "/{name}/remove":          {http.MethodPost: operate(s.removeNode).audited("node.removed", nil)},
		"/cluster/shards":                     {http.MethodGet: operate(s.listShards)},
		"/cluster/shards/{id}/unsafe-recover": {http.MethodPost: operate(s.recoverShard).audited("shard.recovered", nil)},
		"/cluster/keys":                       {http.MethodPost: operate(s.reloadKeys).audited("settings.reloaded", nil)},
		"/cluster/self":                       {http.MethodGet: operate(s.getSelf)},
		"/cluster/format":                     {http.MethodGet: operate(s.getFormat)},
		"/cluster/format/finalize":            {http.MethodPost: operate(s.finalize).audited("format.finalized", nil)},
	} {
		s.mount(mux, pattern, resource{area: "cluster", methods: r}, s.bounded)
	}
	s.backupRoute(mux)
}

func clusterAnswer(v any) (answer, error) {
	body, err := json.Marshal(v)
	return answer{status: http.StatusOK, media: mediaNodes, body: body}, err
}

func (s *site) listNodes(_ http.ResponseWriter, r *http.Request) (answer, error) {
	list, err := s.cluster.Nodes(r.Context())
	if err != nil {
		return answer{}, err
	}
	return clusterAnswer(map[string]any{"nodes": list})
}

func (s *site) getNode(_ http.ResponseWriter, r *http.Request) (answer, error) {
	list, err := s.cluster.Nodes(r.Context())
	if err != nil {
		return answer{}, err
	}
	name := r.PathValue("name")
	for _, n := range list {
		if n.Name == name || n.ID == name {
			return clusterAnswer(n)
		}
	}
	return answer{}, backend.Refuse(backend.ErrNotFound, "There is no node %q.", name)
}

func (s *site) listShards(_ http.ResponseWriter, r *http.Request) (answer, error) {
	list, err := s.cluster.Shards(r.Context())
	if err != nil {
		return answer{}, err
	}
	return clusterAnswer(map[string]any{"shards": list})
}

func (s *site) getSelf(_ http.ResponseWriter, r *http.Request) (answer, error) {
	n, err := s.cluster.Self(r.Context())
	if err != nil {
		return answer{}, err
	}
	return clusterAnswer(n)
}

func (s *site) getFormat(_ http.ResponseWriter, r *http.Request) (answer, error) {
	f, err := s.cluster.Format(r.Context())
	if err != nil {
		return answer{}, err
	}
	return clusterAnswer(f)
}

func (s *site) finalize(_ http.ResponseWriter, r *http.Request) (answer, error) {
	f, err := s.cluster.Finalize(r.Context())
	if err != nil {
		return answer{}, err
	}
	s.logger.Warn("the format level was finalized", "level", f.Level, "by", r.RemoteAddr)
	return clusterAnswer(f)
}

func (s *site) drainNode(keep bool) handler {
	return func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		return answer{}, s.cluster.Drain(r.Context(), r.PathValue("name"), keep)
	}
}

func (s *site) removeNode(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return answer{}, s.cluster.Remove(r.Context(), r.PathValue("name"))
}

// recoverShard asks for the words that say that the caller knows what it costs.
func (s *site) recoverShard(w http.ResponseWriter, r *http.Request) (answer, error) {
	id, err := parseShard(r.PathValue("id"))
	if err != nil {
		return answer{}, err
	}
	body, err := readBody(w, r)
	if err != nil {
		return answer{}, err
	}
	var said struct {
		Confirm string `json:"confirm"`
	}
	if json.Unmarshal(body, &said) != nil || said.Confirm != confirmLoss {
		return answer{}, backend.Refuse(backend.ErrUnprocessable, "What other nodes have of the shard and this one has not is lost: to go on, send {\"confirm\":%q}.", confirmLoss)
	}
	s.logger.Warn("unsafe recovery of a shard was asked for", "shard", backend.ShardName(id), "by", r.RemoteAddr)
	err = s.cluster.Recover(r.Context(), id)
	s.logger.Warn("unsafe recovery of a shard", "shard", backend.ShardName(id), "by", r.RemoteAddr, "error", err)
	return answer{}, err
}

const confirmLoss = "data may be lost"

func parseShard(text string) (ids.Shard, error) {
	if text == backend.ShardName(ids.System) {
		return ids.System, nil
	}
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil || n >= ids.MaxShards {
		return 0, backend.Refuse(backend.ErrNotFound, "There is no shard %q.", text)
	}
	return ids.Shard(n), nil
}

func (s *site) reloadKeys(_ http.ResponseWriter, r *http.Request) (answer, error) {
	faults, err := s.cluster.Reload(r.Context())
	if err != nil {
		return answer{}, err
	}
	var told []string
	for _, name := range slices.Sorted(maps.Keys(faults)) {
		told = append(told, name+": "+faults[name])
	}
	if len(told) > 0 {
		return answer{}, backend.Refuse(backend.ErrConflict, "Not all nodes could read them anew: %s.", strings.Join(told, "; "))
	}
	return answer{}, nil
}
