package agenda

import (
	"slices"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// MaxSplitBytes is the maximum total size of the response payloads of all parts of a Split. A single
// response has the same limit.
const MaxSplitBytes = 1 << 20

// Split replaces a Read whose response is too large for the device with several smaller Reads. It reads
// an object one registered instance at a time, and reads an instance that is still too large one
// resource at a time.
//
// The caller sends a Read for each path that Next returns, and passes the Read's outcome to Add, until
// Next has no more paths.
type Split struct {
	// Values contains the values from all parts that have been read so far.
	Values []lwm2m.Node
	// Covered lists the paths for which the device has returned values or has responded with 4.04.
	// Values contains no information about other paths.
	Covered []lwm2m.Path

	read    Read
	pending []lwm2m.Path
	divided []lwm2m.Path // the instances that are read one resource at a time
	bytes   int
	failure *End // the outcome of the part that stopped the Split
}

// IsTooLarge reports whether a response code may mean that the requested values are too many for the
// device to encode. Zephyr responds with 5.00 to a Read of more than 30 values, and many clients also
// use that code if a single value cannot be read.
func (e End) IsTooLarge() bool {
	return e.Is(coap.InternalServerError) || e.Is(coap.RequestEntityTooLarge)
}

// Response returns an End that represents a response with the given code, and without options or
// payload.
func Response(code coap.Code) End {
	return End{Result: &exchange.Result{Outcome: exchange.Answered, Response: coap.Message{Code: code}}}
}

// NewSplit returns a Split that performs the Read r in smaller parts. objects is the device's
// registered object list. NewSplit returns nil if the Read cannot be divided.
func NewSplit(r Read, objects []link.Object) *Split {
	s := &Split{read: r}
	switch {
	case r.Path.IsInstance():
		s.divide(r.Path)
	case r.Path.IsObject():
		for _, o := range objects {
			if o.Path.IsInstance() && r.Path.Contains(o.Path) {
				s.pending = append(s.pending, o.Path)
			}
		}
	}
	if len(s.pending) == 0 {
		return nil
	}
	return s
}

// divide replaces the Read of an object instance with one Read per resource, and puts these Reads at
// the front of the pending parts.
func (s *Split) divide(instance lwm2m.Path) {
	parts := make([]lwm2m.Path, len(s.read.Resources))
	for i, id := range s.read.Resources {
		parts[i] = instance.Child(id)
	}
	s.pending = append(parts, s.pending...)
	s.divided = append(s.divided, instance)
}

// Next returns the path of the next part to read. found is false if the Split has finished.
func (s *Split) Next() (part lwm2m.Path, found bool) {
	if len(s.pending) == 0 {
		return part, false
	}
	return s.pending[0], true
}

// Add records the outcome of reading the path that Next returned, together with the values from the
// response. Depending on the outcome, the Split continues, divides the part further, or stops.
func (s *Split) Add(end End, values []lwm2m.Node) {
	part := s.pending[0]
	s.pending = s.pending[1:]
	if end.Succeeded() {
		s.bytes += len(end.Response.Payload)
	}
	switch {
	case s.bytes > MaxSplitBytes:
		s.pending = nil
		s.Values = nil
	case end.Succeeded() && len(values) > 0, end.Is(coap.NotFound):
		s.Covered = append(s.Covered, part)
		for _, n := range values {
			if n.Path.Len() >= 3 { // an empty instance is represented by a node without a value
				s.Values = append(s.Values, n)
			}
		}
	case part.IsInstance() && end.IsTooLarge() && len(s.read.Resources) > 0:
		s.divide(part)
	case !part.IsInstance() && (end.Is(coap.MethodNotAllowed) || end.Is(coap.Unauthorized)):
		// A Read of the whole instance would also omit this resource.
	case s.read.Partial && len(s.Values) > 0 && end.Answered() && !end.Busy():
		// Skip the failed part. A device that fails on its very first value gets no further requests.
	default:
		s.pending = nil
		s.failure = &end
	}
}

// WasDisturbed reports whether the Split has stopped early because the device was busy or did not respond.
func (s *Split) WasDisturbed() bool {
	return s.failure != nil && (s.failure.Lost() || s.failure.Busy())
}

// End returns the combined outcome of a Read that was split into smaller Reads. Call it after Next has run
// out of parts. A success means that the collected Values may be used. A failure is the outcome of the part
// that failed, or a 5.00 response if no single part is to blame.
func (s *Split) End() End {
	showsNothing := func(instance lwm2m.Path) bool {
		return !slices.ContainsFunc(s.Values, func(n lwm2m.Node) bool { return instance.Contains(n.Path) })
	}
	switch complete := s.failure == nil && !slices.ContainsFunc(s.divided, showsNothing); {
	case len(s.Values) > 0 && (complete || s.read.Partial):
		return Response(coap.Content)
	case s.failure != nil && !s.failure.Succeeded():
		return *s.failure
	}
	return Response(coap.InternalServerError)
}
