package admin

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

const (
	nodesPath  = "/cluster/nodes"
	mediaNodes = "cluster"
)

// operate is for who runs the cluster.
func operate(h handler) guarded { return need(access.PlatformAdmin, h) }

// clusterRoutes show and change the nodes, the shards and the format level.
func (s *site) clusterRoutes() []route {
	if s.Cluster == nil {
		return nil
	}
	return inArea("cluster", []route{
		{id: "getFormat", method: "GET", path: "/cluster/format", serve: operate(s.getFormat), scope: denied,
			purpose: access.ForRescue, summary: "Show the cluster's format level (the version of its data formats)", answer: formatSchema},
		{id: "finalizeFormat", method: "POST", path: "/cluster/format/finalize", serve: operate(s.finalize), scope: denied,
			summary: "Finalize an upgrade: raise the format level to the highest that all nodes support. Older releases cannot join afterwards", answer: formatSchema,
			audit: "format.finalized"},
		{id: "reloadSettings", method: "POST", path: "/cluster/keys", serve: operate(s.reloadKeys), scope: denied,
			purpose: access.ForRescue, summary: "Reload the settings, keys and certificates on all nodes", audit: "settings.reloaded"},
		{id: "listNodes", method: "GET", path: nodesPath, serve: operate(s.listNodes), purpose: access.ForRescue, scope: denied,
			summary: "List the nodes of the cluster", answer: listSchema("Nodes", "nodes", nodeSchema)},
		{id: "getNode", method: "GET", path: nodesPath + "/{name}", serve: operate(s.getNode), scope: denied,
			purpose: access.ForRescue, summary: "Show a node", answer: nodeSchema},
		{id: "drainNode", method: "POST", path: nodesPath + "/{name}/drain", serve: operate(s.drainNode(false)), scope: denied,
			summary: "Move all data off a node", audit: "node.drained"},
		{id: "undrainNode", method: "DELETE", path: nodesPath + "/{name}/drain", serve: operate(s.drainNode(true)), scope: denied,
			summary: "Cancel the draining of a node", audit: "node.kept"},
		{id: "removeNode", method: "POST", path: nodesPath + "/{name}/remove", serve: operate(s.removeNode), scope: denied,
			summary: "Remove a permanently lost node from the cluster", audit: "node.removed"},
		{id: "getCurrentNode", method: "GET", path: "/cluster/self", serve: operate(s.getSelf), purpose: access.ForRescue, scope: denied,
			summary: "Show the node that handles this request", answer: nodeSchema},
		{id: "listShards", method: "GET", path: "/cluster/shards", purpose: access.ForRescue, serve: operate(s.listShards), scope: denied,
			summary: "List the shards with their leaders and replicas", answer: listSchema("Shards", "shards", schemaOf[api.ShardGroup]("Shard", nil))},
		{id: "recoverShard", method: "POST", path: "/cluster/shards/{id}/unsafe-recover", serve: operate(s.recoverShard), purpose: access.ForRescue, scope: denied,
			summary: "Recover a shard that has permanently lost the majority of its replicas, using this node's replica; data may be lost", body: shared("Confirmation"),
			example: `{"confirm":"data may be lost"}`, audit: "shard.recovered"},
	})
}

var (
	nodeSchema   = schemaOf[api.Node]("Node", nil).enum("state", "up full failing down draining leaving alone joining foreign")
	formatSchema = schemaOf[api.Format]("Format", nil)
)

func (s *site) listNodes(_ http.ResponseWriter, r *http.Request) (answer, error) {
	list, err := s.Cluster.Nodes(r.Context())
	return jsonAnswer(mediaNodes, map[string]any{"nodes": list}, err)
}

func (s *site) getNode(_ http.ResponseWriter, r *http.Request) (answer, error) {
	list, err := s.Cluster.Nodes(r.Context())
	if err != nil {
		return answer{}, err
	}
	name := r.PathValue("name")
	for _, n := range list {
		if n.Name == name || n.ID == name {
			return jsonAnswer(mediaNodes, n, nil)
		}
	}
	return answer{}, api.Refuse(api.ErrNotFound, "There is no node %q.", name)
}

func (s *site) listShards(_ http.ResponseWriter, r *http.Request) (answer, error) {
	list, err := s.Cluster.Shards(r.Context())
	return jsonAnswer(mediaNodes, map[string]any{"shards": list}, err)
}

func (s *site) getSelf(_ http.ResponseWriter, r *http.Request) (answer, error) {
	n, err := s.Cluster.Self(r.Context())
	return jsonAnswer(mediaNodes, n, err)
}

func (s *site) getFormat(_ http.ResponseWriter, r *http.Request) (answer, error) {
	f, err := s.Cluster.Format(r.Context())
	return jsonAnswer(mediaNodes, f, err)
}

// requireUpgradedNodes refuses a request while a node of release 0.7.0 could carry out a part of it.
func (s *site) requireUpgradedNodes(ctx context.Context, to string) error {
	if s.FormatLevel() >= format.Ninth {
		return nil
	}
	f, err := s.Cluster.Format(ctx)
	if err != nil {
		return err
	}
	return f.RequireNodes(format.Ninth, to)
}

func (s *site) finalize(_ http.ResponseWriter, r *http.Request) (answer, error) {
	f, err := s.Cluster.Finalize(r.Context())
	if err != nil {
		return answer{}, err
	}
	s.Logger.Warn("the upgrade was finalized, so the cluster now uses the data formats of the new format level", "level", f.Level, "by", r.RemoteAddr)
	return jsonAnswer(mediaNodes, f, nil)
}

func (s *site) drainNode(keep bool) handler {
	return func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		return answer{}, s.Cluster.Drain(r.Context(), r.PathValue("name"), keep, consentOf(r)...)
	}
}

func (s *site) removeNode(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return answer{}, s.Cluster.Remove(r.Context(), r.PathValue("name"))
}

func (s *site) recoverShard(w http.ResponseWriter, r *http.Request) (answer, error) {
	id, err := parseShard(r.PathValue("id"))
	if err != nil {
		return answer{}, err
	}
	body, err := readBody(w, r)
	if err != nil {
		return answer{}, err
	}
	err = requireAcceptedLoss(r, body, platform.Effect{
		Code: "lose-writes",
		Message: "A forced recovery continues with the replica on this node. Writes that only other nodes have stored are lost, " +
			"even if they were acknowledged.",
	})
	if err != nil {
		return answer{}, err
	}
	s.Logger.Warn("unsafe recovery of a shard was requested", "shard", api.ShardName(id), "by", r.RemoteAddr)
	err = s.Cluster.Recover(r.Context(), id)
	s.Logger.Warn("unsafe recovery of a shard has ended", "shard", api.ShardName(id), "by", r.RemoteAddr, "error", err)
	return answer{}, err
}

const confirmLoss = "data may be lost"

// requireAcceptedLoss is api.Consent.Require for a request whose body can also confirm its one effect.
func requireAcceptedLoss(r *http.Request, body []byte, effect platform.Effect) error {
	err := onlyFields(body, "confirm")
	if err != nil {
		return err
	}
	var said api.LossConfirmation
	err = json.Unmarshal(body, &said)
	if err == nil && said.Confirm == confirmLoss {
		return nil
	}
	return consentOf(r).Require(effect)
}

func parseShard(text string) (ids.Shard, error) {
	if text == api.ShardName(ids.System) {
		return ids.System, nil
	}
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil || n >= ids.MaxShards {
		return 0, api.Refuse(api.ErrNotFound, "There is no shard %q.", text)
	}
	return ids.Shard(n), nil
}

func (s *site) reloadKeys(_ http.ResponseWriter, r *http.Request) (answer, error) {
	faults, err := s.Cluster.Reload(r.Context())
	if err != nil {
		return answer{}, err
	}
	var told []string
	for _, name := range slices.Sorted(maps.Keys(faults)) {
		told = append(told, name+": "+faults[name])
	}
	if len(told) > 0 {
		return answer{}, api.Refuse(api.ErrConflict, "Some nodes could not reload their settings, keys and certificates: %s.", strings.Join(told, "; "))
	}
	return answer{}, nil
}
