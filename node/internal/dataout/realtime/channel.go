package realtime

import (
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/jsontext"
	"dormouse/internal/changelog"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/feed"
	"dormouse/node/internal/dataout/streams"
)

// gapChannel is where every session is told of lost changes. The platform has no such channel.
const gapChannel = "/gaps"

// channel is what a client subscribes to.
type channel struct {
	streams.API            // without a Name for an agent; without a Kind if it needs no subscription
	source      ids.Object // 0 for all
}

// parseChannel reads /alarms/123 or /alarms/*, and for an agent /123.
func parseChannel(name string, agent bool) (c channel, err error) {
	rest, known := strings.CutPrefix(name, "/")
	switch api, source, _ := strings.Cut(rest, "/"); {
	case name == gapChannel, name == "/applications/*" && !agent: // no application ever changes here
		return c, nil
	case agent:
		c.API = streams.API{Kind: changelog.Operations, WithChildren: true}
	case known:
		c.API, known = streams.FindAPI(api)
		rest = source
	}
	if rest != "*" {
		c.source, err = ids.ParseObject(rest)
		known = known && err == nil && c.source != 0 && c.source.String() == rest
	}
	switch {
	case known:
		return c, nil
	case agent:
		return c, backend.Refuse(backend.ErrBadRequest, "There is no channel %.60q. An agent subscribes to /ID.", name)
	}
	return c, backend.Refuse(backend.ErrBadRequest, "There is no channel %.60q. Channels are like /alarms/ID and /alarms/*.", name)
}

// subscription is a channel of a session. It covers the changes behind start, or all if that is nil.
type subscription struct {
	channel
	start feed.Position
	until feed.Position // only of a former channel, which delivers nothing itself
}

// covers reports that a message lies in the time of the subscription.
func (s *subscription) covers(m *feed.Message) bool {
	return (s.start == nil || m.Cursor.Compare(s.start[m.Shard]) > 0) && (s.until == nil || m.Cursor.Compare(s.until[m.Shard]) <= 0)
}

// appendDeliveries appends a Bayeux message for each channel on which a change is due. A client hands a
// message on /alarms/123 to its listeners of /alarms/* too, so * gets none of its own beside such a one.
func appendDeliveries(dst [][]byte, subscriptions []subscription, m *feed.Message, above *streams.Ancestry) ([][]byte, error) {
	lost := streams.LostKinds(m)
	inherited, err := wasDueOnFormer(subscriptions, m, lost, above)
	if err != nil {
		return nil, err
	}
	var served []streams.API
	for _, wildcards := range []bool{false, true} {
		for i := range subscriptions {
			s := &subscriptions[i]
			if s.until != nil || (s.source == 0) != wildcards || s.Kind&(m.Kind|lost) == 0 || !inherited && !s.covers(m) {
				continue
			}
			if lost != 0 {
				return append(dst, newDelivery(gapChannel, m.ID, m.Data)), nil
			}
			name, err := s.nameFor(m, above)
			if err != nil {
				return nil, err
			}
			if name != "" && !(wildcards && slices.Contains(served, s.API)) {
				served, dst = append(served, s.API), append(dst, newDelivery(name, m.ID, s.dataOf(m)))
			}
		}
	}
	return dst, nil
}

// wasDueOnFormer reports that a channel which was unsubscribed since would have delivered the message.
func wasDueOnFormer(subscriptions []subscription, m *feed.Message, lost changelog.Kinds, above *streams.Ancestry) (bool, error) {
	for i := range subscriptions {
		s := &subscriptions[i]
		if s.until == nil || s.Kind&(m.Kind|lost) == 0 || !s.covers(m) {
			continue
		}
		if name, err := s.nameFor(m, above); lost != 0 || name != "" || err != nil {
			return true, err
		}
	}
	return false, nil
}

// nameFor returns the name under which the channel delivers a change of its kind, or "" if it does not.
func (c *channel) nameFor(m *feed.Message, above *streams.Ancestry) (string, error) {
	source := m.Device
	switch {
	case c.Name == "" && m.Action != changelog.Created:
		return "", nil
	case c.source == 0 || c.source == m.Device:
	case !c.WithChildren:
		return "", nil
	default:
		ancestors, err := above.Of(m)
		if !slices.Contains(ancestors, c.source) {
			return "", err
		}
		source = c.source
	}
	return strings.TrimSuffix("/"+c.Name, "/") + "/" + source.String(), nil
}

// dataOf returns the data of a delivery. An agent gets the bare operation.
func (c *channel) dataOf(m *feed.Message) []byte {
	if c.Name == "" {
		return m.Data
	}
	data := m.Data
	if m.Action == changelog.Deleted {
		if id := streams.Member(m, "id"); id != nil {
			data = id
		}
	}
	return append(append([]byte(`{"realtimeAction":"`+streams.ActionName(m.Action)+`","data":`), data...), '}')
}

func newDelivery(channel, id string, data []byte) []byte {
	text := jsontext.AppendString([]byte(`{"channel":`), channel)
	text = jsontext.AppendString(append(text, `,"id":`...), id)
	return append(append(append(text, `,"data":`...), data...), '}')
}
