package remote

import (
	"dormouse/actors/access"
	"dormouse/node/backend"
	"dormouse/node/connector"
	"dormouse/node/fleet"
	"dormouse/node/owner"
)

// This file keeps names of the first release for the programs that use them.

// Deprecated: use owner.Cluster.
type Cluster = owner.Cluster

// Deprecated: use owner.Options.
type Options = owner.Options

// Deprecated: use owner.KindGet.
const KindGet = owner.KindGet

// Deprecated: use owner.KindFind.
const KindFind = owner.KindFind

// Deprecated: use owner.KindScan.
const KindScan = owner.KindScan

// Deprecated: use owner.KindMethod.
const KindMethod = owner.KindMethod

// Deprecated: use owner.KindEstablish.
const KindEstablish = owner.KindEstablish

// Deprecated: use owner.KindSign.
const KindSign = owner.KindSign

// Deprecated: use owner.KindSelect.
const KindSelect = owner.KindSelect

// Deprecated: use owner.Command.
func Command(kind byte) bool {
	return owner.Command(kind)
}

// Deprecated: use fleet.Fleet.In with access.Stored(tenant).
func (r *Router) Backend(tenant string) backend.Backend {
	return r.parts.Load().fleet.In(access.Stored(tenant))
}

// Deprecated: use fleet.Fleet.In.
func (r *Router) Devices(tenant string) connector.Devices {
	return r.parts.Load().fleet.In(tenant)
}

// Deprecated: use fleet.Fleet.In.
func (r *Router) Steps(tenant string) fleet.Steps {
	return r.parts.Load().fleet.In(tenant)
}
