package protocols

import (
	"context"
	"errors"
	"slices"

	"dormouse/actors/access"
	"dormouse/codec/format"
	"dormouse/codec/model"
	"dormouse/codec/protocol"
	"dormouse/internal/omameter"
	"dormouse/node/backend"
	"dormouse/node/internal/devicedata/suggest"
)

// firstNewMeterObject begins the meter objects that the registry of format level 3 lacks.
const firstNewMeterObject = 10267

// PutDecoder is the method of that name in backend.Decoders.
type PutDecoder func(ctx context.Context, by *access.Principal, name string, c backend.DecoderChange, create bool) (backend.Decoder, error)

// CreateDecodersWith sets the function by which Record creates the decoder of meter objects.
// Call it before Record; without it, the tenant must have that decoder.
func (s *Service) CreateDecodersWith(put PutDecoder) { s.putDecoder = put }

// payloadsToRecord returns the payload resources of a meter object, or nil if the object is recorded
// like any other. Below format level 4 all nodes must answer alike, so it returns none, and refuses a
// definition that older nodes cannot take from their registry.
func (s *Service) payloadsToRecord(o *model.Object, fromRegistry bool) ([]*model.Resource, error) {
	payloads := suggest.Payloads(o)
	err := format.Require(s.level(), format.Fourth, "record this meter object")
	switch {
	case err == nil:
		return payloads, nil
	case payloads != nil && fromRegistry && o.ID >= firstNewMeterObject:
		return nil, err
	}
	return nil, nil
}

// ensureMeterDecoder creates the built-in decoder if a plan names it, and the tenant neither has
// nor inherits one of that name.
func (s *Service) ensureMeterDecoder(ctx context.Context, by *access.Principal, plan suggest.Recorded) error {
	if !slices.ContainsFunc(plan.Types, func(t suggest.RecordedType) bool {
		return slices.ContainsFunc(t.Resources, func(r suggest.RecordedResource) bool { return r.Decoder == omameter.Name })
	}) {
		return nil
	}
	err := s.decodable(by.Tenant, []protocol.Action{{Decoder: omameter.Name}})
	if s.putDecoder == nil || !errors.Is(err, backend.ErrUnprocessable) {
		return err
	}
	_, err = s.putDecoder(ctx, by, omameter.Name, backend.DecoderChange{Builtin: new(omameter.Name), Output: []byte(`{"type":"meter"}`)}, true)
	if err != nil && s.decodable(by.Tenant, []protocol.Action{{Decoder: omameter.Name}}) == nil {
		return nil // somebody has created it meanwhile
	}
	return err
}
