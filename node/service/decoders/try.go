package decoders

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"strings"
	"time"
	"unicode"

	"dormouse/actors/decoding"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/decoder"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// TryDecoder implements api.Decoders. It decodes one value that a user supplies for testing, and
// returns the result without storing anything.
func (s *Service) TryDecoder(ctx context.Context, tenant, name string, v api.TryValue) (t api.Tried, err error) {
	s = s.In(access.Stored(tenant))
	to, err := s.trialTarget(name, &v)
	if err != nil {
		return t, err
	}
	request := decoder.Request{Service: to.name}
	request.Value, err = parseHex(v.Value)
	if err != nil || len(request.Value) > decoding.MaxValue {
		return t, rejectField("value", "must consist of hex digits, two for each byte, for at most %d bytes.", decoding.MaxValue)
	}
	request.Path, err = lwm2m.ParsePath(cmp.Or(v.Path, "/0/0/0"))
	if err != nil || request.Path.Len() < 3 {
		return t, rejectField("resourcePath", "%.40q is not a valid resource path, such as /3303/0/5700.", v.Path)
	}
	if request.Device, err = ids.ParseObject(cmp.Or(v.Device, "0")); err != nil {
		return t, rejectField("device", "%.40q is not a valid device ID.", v.Device)
	}
	id := ids.NextOperation(0, time.Now(), 0)
	if at := cmp.Or(v.Time, id.Time()).UTC(); to.inside != nil {
		t, err = s.tryInside(ctx, to.inside, s.overriddenScript(name, &v), decoder.Payload{ID: id, Decoder: to.name, Path: request.Path, At: at}, request.Value)
	} else {
		t, err = s.tryService(ctx, to, "try-"+id.String(), &request, at)
	}
	t.Value = hex.EncodeToString(request.Value)
	return t, err
}

// parseHex decodes a hexadecimal string. It also accepts the separators and prefixes that common tools
// print, as in "0a 0b", "0A:0B" and "0x0a, 0x0b".
func parseHex(text string) (b []byte, err error) {
	for word := range strings.FieldsFuncSeq(strings.ToLower(text), func(r rune) bool { return unicode.IsSpace(r) || r == ':' }) {
		if digits, isMarked := strings.CutPrefix(word, "0x"); isMarked { // allow commas only after 0x, because other lists may be decimal
			word = strings.TrimSuffix(digits, ",")
		}
		if b, err = hex.AppendDecode(b, []byte(word)); err != nil {
			break
		}
	}
	return b, err
}

// trialTarget builds the decoder with which a user's test value v is decoded. It starts from the stored
// decoder if name is not empty, and applies the script, port and output settings that v overrides.
func (s *Service) trialTarget(name string, v *api.TryValue) (to *target, err error) {
	to = &target{name: cmp.Or(v.Name, "decoder")}
	found := true
	if name != "" {
		to, found, err = s.loadTarget(s.tenant, name)
		if !found {
			return nil, cmp.Or(err, noDecoder(name))
		}
	}
	c := api.DecoderChange{Script: v.Script, FPort: v.FPort, Output: *cmp.Or(v.Output, new(json.RawMessage))}
	if to.url != "" && c.Script == nil {
		return to, checkForService(&c)
	}
	changed, err := s.changeInside(cmp.Or(to.inside, new(insideDecoder)).insideRecord, &c)
	return &target{name: to.name, inside: changed}, err
}

// overriddenScript returns the stored version of the named script decoder, if the test request v tries out
// changes to that decoder. It returns nil if v changes nothing, or if the decoder is not a script.
func (s *Service) overriddenScript(name string, v *api.TryValue) *insideDecoder {
	if name == "" || v.Script == nil && v.FPort == nil && v.Output == nil {
		return nil
	}
	if to, err := s.loadInside(name); err == nil && to.inside.program != nil {
		return to.inside
	}
	return nil
}

// tryInside decodes a user's test value with the script or built-in decoder d, waiting for a worker if
// necessary. The argument saved is the decoder's stored version, or nil. If it is given, tryInside runs that
// version too, and warns about results that the stored version produces but d does not.
func (s *Service) tryInside(ctx context.Context, d, saved *insideDecoder, p decoder.Payload, value []byte) (api.Tried, error) {
	o, err := s.decodeInside(ctx, d, p, value, trialQueue)
	t := api.Tried{Duration: o.Took.Milliseconds(), Failure: o.Failure, Log: o.Log, Warnings: o.warnings}
	if json.Valid(o.JSON) {
		t.Result = o.JSON
	}
	if o.result == nil {
		return t, err
	}
	t.Answer = o.result.Answer()
	for _, f := range o.result.Fields {
		t.Fields = append(t.Fields, api.TriedField{Name: f.Name, Value: f.Example, Count: f.Count, Becomes: f.Becomes()})
	}
	if absent := d.output.Absent(o.result); len(absent) > 0 && d.program != nil { // only for scripts, because each meter payload has different fields
		t.Warnings = append(t.Warnings, "The decoder's output definition lists fields that this payload does not contain: "+strings.Join(absent, ", ")+".")
	}
	if d.program != nil {
		proposed, question := decoder.Propose(d.Output, p, o.JSON)
		t.ProposedOutput = proposed
		t.Warnings = decoder.WithWarnings(t.Warnings, question)
	}
	if saved != nil {
		if before, _ := s.decodeInside(ctx, saved, p, value, trialQueue); before.result != nil { // if the stored version fails, no results can be lost
			t.Warnings = decoder.WithWarnings(t.Warnings, o.result.LostSince(before.result))
		}
	}
	return t, nil
}

// trialQueue is the name of the worker queue for trial runs. Trials have their own queue so that a
// corrected script does not wait behind the payloads of the broken version.
const trialQueue = ""

// tryService sends a trial value to a decoder service and returns the outcome. It returns
// api.ErrBusy if maxTries trials are already running.
func (s *Service) tryService(ctx context.Context, to *target, id string, request *decoder.Request, at time.Time) (t api.Tried, err error) {
	select {
	case s.tries <- struct{}{}:
		defer func() { <-s.tries }()
	default:
		return t, api.Refuse(api.ErrBusy, "The node has reached its limit of %d concurrent decoder tests. Try again.", maxTries)
	}
	result := to.call(ctx, s.client, id, request, at)
	t = api.Tried{Status: result.status, Duration: result.took.Milliseconds(), Failure: result.failure}
	if result.answer != nil && len(result.body) > 0 {
		t.Answer = result.body
	} else if len(result.body) > 0 {
		t.Failure += " The response begins with " + result.excerpt()
	}
	return t, ctx.Err()
}
