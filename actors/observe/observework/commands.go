package observework

import (
	"errors"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
)

var errRootAttributes = errors.New("attributes on the root path require a device with LwM2M 1.2 or later")

// Commands is the part of the work that serves the lines of users' operations. The endpoint sends the request of such a
// line itself. Commands adapts that request to the existing observations and attributes, and records what it changes.
type Commands struct{ w Work }

// Commands returns that part of the work.
func (w Work) Commands() Commands { return Commands{w} }

// IsObserve reports whether a line makes an observation.
func IsObserve(line *command.Line) bool {
	return line.Verb == command.Observe || line.Verb == command.ObserveComposite
}

// Request builds the next request for any line. For an observe line with attributes, that may be a Write-Attributes
// request: see PreparedObserve.
func (c Commands) Request(line *command.Line, d *command.Device) (exchange.Request, error) {
	if line.Verb == command.CancelObservation {
		if i := c.find(line); i >= 0 {
			return cancelRequest(c.w.observation(i), d)
		}
	}
	switch p, write := c.nextPreparation(line); {
	case write != nil && p.IsRoot():
		return exchange.Request{}, errRootAttributes
	case write != nil:
		return command.AttributesRequest(d, p, write), nil
	case line.Verb == command.WriteAttributes:
		return command.AttributesRequest(d, line.Paths[0], c.attributesToWrite(line)), nil
	}
	return line.Request(d)
}

// Token returns the token of the observation that the next request of a line makes again or cancels (RFC 7641 sections
// 3.1 and 3.6). If found is false, the request needs a new token.
func (c Commands) Token(line *command.Line) (token ids.Token, found bool) {
	_, write := c.nextPreparation(line)
	_, _, hasObservation := line.Observation()
	if !hasObservation || line.Verb == command.WriteAttributes || write != nil {
		return token, false
	}
	i := c.find(line)
	if i < 0 {
		return token, false
	}
	// A token may be registered again only with the same options (RFC 7641 section 3.3.1).
	o := c.w.observation(i)
	changesQuery := IsObserve(line) && c.w.record().TakesObserveQuery() && AttributesText(line.Attributes) != o.Query
	return o.Token, !o.Pending && !changesQuery
}

// find returns the index of the observation that a line makes or cancels, or -1 if there is none. The line
// "cancelobservation /p" refers to the plain observation of the path, or else to a composite one of only that path.
func (c Commands) find(line *command.Line) int {
	paths, _, _ := line.Observation()
	set := c.w.observations()
	if line.Verb == command.ObserveComposite {
		return set.ByPaths(paths, true)
	}
	if len(paths) == 1 {
		if i := set.ByPaths(paths, false); i >= 0 || line.Verb == command.Observe {
			return i
		}
	}
	return set.ByPaths(paths, true)
}

// Observed handles the successful response to an observe line, whose request had the given token. Only a response with
// the Observe option establishes an observation. Any other response ends an existing one.
func (c Commands) Observed(
	now time.Time, line *command.Line, request *exchange.Request, token ids.Token, response *coap.Message,
	fx *agenda.Effects,
) {
	w := c.w
	i := c.find(line)
	sequence, isObserved := response.Observe()
	if !isObserved {
		if i >= 0 {
			w.removeObservation(now, i)
		}
		w.Replan(now, fx)
		return
	}
	if i < 0 {
		i = c.add(now, line, fx)
	}
	o := w.observation(i)
	o.Token = token
	o.Format = request.Accept
	o.Query = AttributesText(line.Attributes)
	o.Since = now
	o.Pending = false
	o.Auto = false
	w.host.RecordChanged()
	w.markAccepted(now, i, sequence, response)
	w.record().noteAccepted(now, o)
	w.Replan(now, fx) // the plan drops its own observation of the same values
}

// add appends an observation of the paths of a line, and returns its index.
func (c Commands) add(now time.Time, line *command.Line, fx *agenda.Effects) int {
	r := c.w.record()
	if len(*r.Observations) >= observe.MaxObservations {
		fx.AddNotice(agenda.ObservationEnded, r.Name, "the device has too many observations, so the oldest was dropped")
		c.w.removeObservation(now, 0)
	}
	*r.Observations = append(*r.Observations, observe.Observation{
		Paths: command.PathSet(line.Paths), Composite: line.Verb == command.ObserveComposite,
	})
	return len(*r.Observations) - 1
}

// Cancel removes the observation that a line cancels, if there is one. Its next notification gets a Reset.
func (c Commands) Cancel(now time.Time, line *command.Line, fx *agenda.Effects) {
	if i := c.find(line); i >= 0 {
		c.cancel(now, i, fx)
	}
}

// cancel removes observation i for a user. If a user had made it, the plan may replace it. If the plan had made it, it
// stays cancelled for a while.
func (c Commands) cancel(now time.Time, i int, fx *agenda.Effects) {
	w := c.w
	o := *w.observation(i)
	w.removeObservation(now, i)
	if o.Auto {
		w.editHistory().Add(Refusal{AutoKey: AutoKeyOf(&o), Reason: Canceled, At: now}, 0)
	}
	w.Replan(now, fx)
}

// CancelAfterWrite handles the success of a writeattr line with the attribute "cancel". It removes the observation of
// the line's path, and returns the request that tells the device so, with its token. If ok is false, there is nothing to
// send, and the line's attributes have not been recorded.
func (c Commands) CancelAfterWrite(
	now time.Time, line *command.Line, d *command.Device, fx *agenda.Effects,
) (request exchange.Request, token ids.Token, ok bool) {
	i := c.find(line)
	if i < 0 {
		return request, token, false
	}
	token = c.w.observation(i).Token
	request, err := cancelRequest(c.w.observation(i), d)
	if err != nil {
		c.w.removeObservation(now, i)
		return request, token, false
	}
	c.recordWrite(line)
	c.cancel(now, i, fx)
	return request, token, true
}
