package endpoint

import (
	"cmp"
	"slices"
	"time"

	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/nodes"
	"dormouse/internal/domain/devicetype"
)

// storeNotification stores the values of a notification, and returns false if its payload cannot be decoded. Values of
// the wrong type are dropped and reported in an alarm, because the server cannot send the device an error for a
// notification.
func (e *Endpoint) storeNotification(
	now time.Time, o *observe.Observation, m *coap.Message, from origin, fx *Effects,
) bool {
	if e.at.Gateway != 0 && e.uplink().IsOutdated() {
		e.uplink().HoldNotification(from.via.Arrival(now), o, m, fx)
		return true
	}
	return e.decodeNotification(now, o, m, from, fx)
}

// decodeNotification decodes the notification m and stores its values, except those of the wrong type. It reports
// whether the payload could be decoded. For a device behind a gateway, the caller must first verify that m belongs to
// this device.
func (e *Endpoint) decodeNotification(
	now time.Time, o *observe.Observation, m *coap.Message, from origin, fx *Effects,
) bool {
	reader := e.reader(o.Format)
	values, _, err := reader.Decode(o.Paths, m)
	if err != nil {
		fx.AddNotice(NotificationBad, e.name(), err.Error())
		reader.Types = nodes.Lenient{Types: reader.Types}
		values, _, err = reader.Decode(o.Paths, m)
		from.unreadable = unreadablePaths(values)
	}
	switch {
	case err == nil:
		e.store(now, values, from, fx)
	case e.readValues():
		whole := origin{via: from.via, storedAt: now, unreadable: []lwm2m.Path{devicetype.CommonPath(o.Paths)}}
		e.shard.beginEarlierData(from.heldSince)
		defer e.shard.endEarlierData()
		e.report(cmp.Or(from.heldSince, now), nil, &whole, fx)
	default:
		fx.Fail(errValues)
	}
	return err == nil
}

func unreadablePaths(values []lwm2m.Node) (paths []lwm2m.Path) {
	for _, n := range values {
		if isUnreadable(n) {
			paths = append(paths, n.Path)
		}
	}
	return slices.Compact(paths)
}

func isUnreadable(n lwm2m.Node) bool { return n.Value == nodes.Unreadable }
