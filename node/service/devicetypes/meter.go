package devicetypes

import (
	"context"
	"errors"
	"slices"

	"dormouse/codec/omameter"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// PutDecoder is a function that creates or changes a decoder.
type PutDecoder func(ctx context.Context, by *access.Principal, name string, c api.DecoderChange, create bool) (api.Decoder, error)

// CreateDecodersWith sets the function with which Record creates the decoder for meter objects. It must
// be called before Record. If it is not called, the tenant must already have that decoder.
func (s *Service) CreateDecodersWith(put PutDecoder) { s.putDecoder = put }

// ensureMeterDecoder creates the built-in decoder for meter payloads in the caller's tenant, if the planned
// mappings refer to it. It does nothing if the tenant already has or inherits a decoder of that name.
func (s *Service) ensureMeterDecoder(ctx context.Context, by *access.Principal, plan Recorded) error {
	if !slices.ContainsFunc(plan.Types, func(t RecordedType) bool {
		return slices.ContainsFunc(t.Resources, func(r RecordedResource) bool { return r.Decoder == omameter.Name })
	}) {
		return nil
	}
	err := s.checkDecodersExist(by.Tenant, []devicetype.Action{{Decoder: omameter.Name}})
	if s.putDecoder == nil || !errors.Is(err, api.ErrUnprocessable) {
		return err
	}
	_, err = s.putDecoder(ctx, by, omameter.Name, api.DecoderChange{Builtin: new(omameter.Name), Output: []byte(`{"type":"meter"}`)}, true)
	if err != nil && s.checkDecodersExist(by.Tenant, []devicetype.Action{{Decoder: omameter.Name}}) == nil {
		return nil // a concurrent request has created the decoder
	}
	return err
}
