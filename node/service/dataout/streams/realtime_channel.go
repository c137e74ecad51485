package streams

import (
	"slices"
	"strings"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/jsontext"
	"dormouse/node/api"
	"dormouse/node/service/dataout/feed"
)

// gapChannel is the Bayeux channel on which every session is notified of lost changes. It is an
// extension that Cumulocity IoT does not have.
const gapChannel = "/gaps"

// channel is a parsed Bayeux channel name, which selects the changes that a client subscribes to.
type channel struct {
	API               // has no Name for an agent's channel, and no Kind if there is nothing to subscribe to
	source ids.Object // the managed object; 0 for the wildcard *
}

// parseChannel parses a Bayeux channel name such as /alarms/123 or /alarms/*. If agent is true, it
// parses the form /123, with which a device agent subscribes to operations.
func parseChannel(name string, agent bool) (c channel, err error) {
	rest, known := strings.CutPrefix(name, "/")
	switch api, source, _ := strings.Cut(rest, "/"); {
	case name == gapChannel, name == "/applications/*" && !agent: // accepted, although dormouse never has application changes
		return c, nil
	case agent:
		c.API = API{Kind: changelog.Operations, WithChildren: true}
	case known:
		c.API, known = FindAPI(api)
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
		return c, api.Refuse(api.ErrBadRequest, "The channel %.60q does not exist. A device agent must subscribe to /ID, where ID is its managed object ID.", name)
	}
	return c, api.Refuse(api.ErrBadRequest, "The channel %.60q does not exist. Channel names have a form such as /alarms/ID or /alarms/*.", name)
}

// subscription is a Bayeux session's subscription to one channel. It covers the changes that follow the
// change log position in its start field, or all changes if that field is nil.
type subscription struct {
	channel
	start feed.Position
	until feed.Position // set only for an unsubscribed channel (see former), which delivers nothing itself
}

// covers reports whether a message's log position lies between the start and the end of the
// subscription.
func (s *subscription) covers(m *feed.Message) bool {
	return (s.start == nil || m.Cursor.Compare(s.start[m.Shard]) > 0) && (s.until == nil || m.Cursor.Compare(s.until[m.Shard]) <= 0)
}

// appendDeliveries appends to dst one Bayeux message for each of a session's subscriptions that selects the
// change m.
//
// There is one exception, which avoids duplicates. If both /alarms/123 and /alarms/* select the change, only
// the specific channel gets a message, because Bayeux clients pass that message to their wildcard listeners
// as well.
func appendDeliveries(dst [][]byte, subscriptions []subscription, m *feed.Message, above *Ancestry) ([][]byte, error) {
	lost := LostKinds(m)
	inherited, err := wasDueOnFormer(subscriptions, m, lost, above)
	if err != nil {
		return nil, err
	}
	var served []API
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

// wasDueOnFormer reports whether a channel that the client has since unsubscribed from would have
// delivered the message.
func wasDueOnFormer(subscriptions []subscription, m *feed.Message, lost changelog.Kinds, above *Ancestry) (bool, error) {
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

// nameFor returns the Bayeux channel name on which c delivers the change m, or "" if c does not select that
// change. The caller must ensure that m is the kind of change, such as an alarm, that the channel carries.
func (c *channel) nameFor(m *feed.Message, above *Ancestry) (string, error) {
	source := m.Device
	switch {
	case c.Name == "" && m.Action != changelog.Created:
		return "", nil
	case c.source == 0:
	case m.IsAbout(c.source):
		source = c.source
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

// dataOf returns the data field of the Bayeux message that delivers the change m on this channel. An
// agent's channel gets the operation itself, without the realtimeAction wrapper.
func (c *channel) dataOf(m *feed.Message) []byte {
	if c.Name == "" {
		return m.Data
	}
	data := m.Data
	if m.Action == changelog.Deleted {
		if id := Member(m, "id"); id != nil {
			data = id
		}
	}
	return append(append([]byte(`{"realtimeAction":"`+ActionName(m.Action)+`","data":`), data...), '}')
}

func newDelivery(channel, id string, data []byte) []byte {
	text := jsontext.AppendString([]byte(`{"channel":`), channel)
	text = jsontext.AppendString(append(text, `,"id":`...), id)
	return append(append(append(text, `,"data":`...), data...), '}')
}
