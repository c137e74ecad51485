package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// checkSettings reports settings and seal keys that should be equal on all nodes but differ. It skips
// nodes that did not respond, which checkAnswer reports. It returns the summary to show if there are no
// findings.
func (e *exam) checkSettings() string {
	e.checkSealKeys()
	values := map[string]groups{}
	for _, n := range e.reported {
		if devices := n.Report.SharedSockets; len(devices) > 0 {
			e.add(warning, "shared_sockets", "Unencrypted devices seem to share a socket, so their operations wait for their next Update: "+list(devices)+".",
				"If they share it on purpose, give each an alternate path or a port of its own, or start all nodes with --exclusive-addresses tenants.", n.Name)
		}
		for name, value := range n.Report.Settings {
			values[name] = values[name].with(cmp.Or(value, "none"), n.Name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if g := values[name]; len(g) > 1 {
			e.add(warning, "settings_differ", fmt.Sprintf("The setting %s differs between nodes: %s.", name, g.describe("{has}")),
				"Set the same value on all nodes. Then run dormouse reload, and restart each node whose log says that a restart is needed.", g.nodes()...)
		}
	}
	if len(e.reported) < 2 {
		return ""
	}
	return "All nodes have the same seal keys, and the same values for the settings that must match."
}

// checkSealKeys reports nodes that lack a seal key (a key for encryption at rest) or have different
// keys, and key rotations that have not finished.
func (e *exam) checkSealKeys() {
	var first, given, used groups
	var rotating []string
	for _, n := range e.members {
		k := n.SealKeys
		if k == nil {
			continue
		}
		first = first.with(k.First, n.Name)
		for _, key := range append([]string{k.First}, k.Required...) {
			used = used.with(key, n.Name)
		}
		given = given.with(strings.Join(k.Given, ","), n.Name)
		if !k.IsSettled() {
			rotating = append(rotating, n.Name)
		}
	}
	const reload = "run dormouse reload."
	for _, key := range slices.Sorted(maps.Keys(used)) {
		for _, n := range e.members {
			if k := n.SealKeys; k != nil && !slices.Contains(k.Given, key) {
				e.add(fault, "seal_key_missing", fmt.Sprintf("{Nodes} lack{s} the seal key %s, which %s.", key, fillIn("{nodes} {is} using or about to use for encryption", used[key])),
					"Add that key to the key file of {nodes}, and "+reload, n.Name)
			}
		}
	}
	const alike = "Do not remove any key yet. Install the same key file on all nodes, and " + reload
	switch {
	case e.has("seal_key_missing"):
	case len(first) > 1:
		e.add(warning, "seal_keys_differ", "The first seal key in the key file differs between nodes: "+first.describe("{has}")+".", alike, first.nodes()...)
	case len(rotating) > 0:
		e.add(warning, "seal_key_rotating", "{Nodes} still need{s} the old seal key.",
			"Keep the old key until this finding disappears. Secrets are re-encrypted only while all nodes are up, "+
				"so start or remove any nodes that are down. If a secret cannot be re-encrypted, the node's log names it.", rotating...)
	case len(given) > 1:
		e.add(warning, "seal_keys_differ", "The seal keys differ between nodes: "+given.describe("{has}")+".", "Install the same key file on all nodes, and "+reload, given.nodes()...)
	}
}

// groups maps each value of a setting to the names of the nodes that have that value.
type groups map[string][]string

func (g groups) with(value, node string) groups {
	if g == nil {
		g = groups{}
	}
	if !slices.Contains(g[value], node) {
		g[value] = append(g[value], node)
	}
	return g
}

func (g groups) nodes() []string { return slices.Concat(slices.Collect(maps.Values(g))...) }

// describe formats the groups as text, such as "nodes a and b have x; node c has y". verb may contain
// the placeholders of fillIn.
func (g groups) describe(verb string) string {
	var parts []string
	for _, value := range slices.Sorted(maps.Keys(g)) {
		parts = append(parts, fillIn("{nodes} "+verb+" ", g[value])+value)
	}
	return strings.Join(parts, "; ")
}
