package endpoint

import (
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
)

// All payloads of an acknowledged message are queued. While a queue is full, the server therefore acknowledges no
// further message that needs it.

// isQueueFull reports whether the device must wait for the decoders that run inside the node, or for decoder services.
func (e *Endpoint) isQueueFull(inside bool) bool {
	return e.shard.room != nil && e.shard.room.IsFull(e.common().Tenant, e.id.Object(), inside)
}

// decodersAreBehind reports whether one of the two queues is full.
func (e *Endpoint) decodersAreBehind() bool { return e.isQueueFull(true) || e.isQueueFull(false) }

// needsFullQueue is like hasPayload, but considers only the decoders whose queue is full.
func (e *Endpoint) needsFullQueue(p lwm2m.Path) bool {
	return e.hasDecoder(p, func(decoder string) bool { return e.isQueueFull(e.decodesInside(decoder)) })
}

// hasPayload reports whether any resource at or below the path p is configured to use a decoder. It always returns true for the
// root path.
func (e *Endpoint) hasPayload(p lwm2m.Path) bool {
	return e.hasDecoder(p, func(string) bool { return true })
}

func (e *Endpoint) hasDecoder(p lwm2m.Path, counts func(decoder string) bool) bool {
	matches := func(a devicetype.Action) bool { return a.Decoder != "" && counts(a.Decoder) }
	object := e.protocols().Protocol(p.Object(), e.versionOf(p.Object()))
	for i := 0; object != nil && i < len(object.Object.Resources); i++ {
		r := object.Resource(object.Object.Resources[i].ID)
		if r.Mapping != nil && (p.Len() < 3 || p.Resource() == r.ID) && slices.ContainsFunc(r.Mapping.Actions, matches) {
			return true
		}
	}
	return p.IsRoot()
}
