package client

import (
	"dormouse/actors/conn"
	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// MayUseSign reports whether a device may still need a signpost, according to its committed records. In doubt it
// returns true: if a record cannot be read or decrypted, and while the device has additional sessions for a download.
func MayUseSign(env *endpoint.Env, id ids.Endpoint, sign wire.Sign) bool {
	for _, holder := range signHolders {
		stored, found, err := env.State.Get(env.Shards.Of(id), holder.class, wire.EndpointKey(id), nil)
		if err != nil || found && holder.mayUse(env, id, stored, sign) {
			return true
		}
	}
	return false
}

// signHolders lists every record for which a signpost is set. The signposts of a record that is missing here would
// be swept.
var signHolders = [...]struct {
	class  wire.Class
	mayUse func(env *endpoint.Env, id ids.Endpoint, stored []byte, sign wire.Sign) bool
}{
	{wire.ClassContact, contactMayUse},
	{wire.ClassResumption, func(env *endpoint.Env, id ids.Endpoint, stored []byte, sign wire.Sign) bool {
		r, err := endpoint.OpenResumption(env.Seal, id, stored)
		return err != nil || r.Sign() == sign
	}},
	{wire.ClassBootstrap, func(_ *endpoint.Env, _ ids.Endpoint, stored []byte, sign wire.Sign) bool {
		r, err := parseRecord(stored)
		return err != nil || r.Sign == sign
	}},
	{wire.ClassSideSessions, func(*endpoint.Env, ids.Endpoint, []byte, wire.Sign) bool { return true }},
}

// contactMayUse reports whether a sign may be the device's last address, or the Connection ID of its main session.
func contactMayUse(env *endpoint.Env, id ids.Endpoint, stored []byte, sign wire.Sign) bool {
	var c endpoint.Contact
	if err := c.Parse(stored); err != nil {
		return true
	}
	if sign.Class != wire.ClassCID || c.Session == nil {
		return sign == wire.AddressSign(c.Path.Peer) || sign == wire.SecureSign(c.Path.Peer)
	}
	key := wire.EndpointKey(id)
	if err := c.LoadSecret(env.State, env.Shards.Of(id), key); err != nil {
		return true
	}
	own, err := conn.OpenCIDSign(env.Seal, c.Secret, nodeenv.SealPlace(wire.ClassContact, key))
	return err != nil || own == sign
}
