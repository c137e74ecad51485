package decoders

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"

	"dormouse/codec/omameter"
	"dormouse/internal/domain/decoder"
	"dormouse/node/api"
	"dormouse/node/service/decoders/script"
)

// These are the limits and defaults for scripts and built-in decoders, which run inside the node.
const (
	defaultPort, maxPort         = 1, 255
	defaultKeepDays, maxKeepDays = 7, 90
	maxOutput                    = 64 << 10 // bytes
)

// insideRecord is the stored definition of a decoder that runs inside the node: a script or a built-in decoder.
type insideRecord struct {
	Script   []byte          `json:"script,omitempty"` // stored as bytes, because JSON escaping could make a string six times as long
	Builtin  string          `json:"builtin,omitempty"`
	FPort    int             `json:"fPort"`
	Output   json.RawMessage `json:"output,omitempty"`
	KeepDays int             `json:"keepDays"`
}

func rejectField(field, format string, args ...any) error {
	return api.RefuseField(api.ErrUnprocessable, field, format, args...)
}

func unprocessable(format string, args ...any) error {
	return api.Refuse(api.ErrUnprocessable, format, args...)
}

func isSet(text *string) bool { return text != nil && *text != "" }

// changeInside applies a change to the definition of a script or built-in decoder, validates the
// result, and returns the prepared decoder. old is nil for a new decoder. The script is not run.
func (s *Service) changeInside(old *insideRecord, c *api.DecoderChange) (*insideDecoder, error) {
	r := *cmp.Or(old, &insideRecord{FPort: defaultPort, KeepDays: defaultKeepDays})
	if isSet(c.Builtin) {
		r.Script = nil
		r.Builtin = *c.Builtin
	} else if c.Script != nil {
		r.Script = []byte(*c.Script)
		r.Builtin = ""
	}
	r.FPort, r.KeepDays = *cmp.Or(c.FPort, &r.FPort), *cmp.Or(c.KeepDays, &r.KeepDays)
	if string(c.Output) == "null" {
		r.Output = nil
	} else if len(c.Output) > 0 {
		r.Output = c.Output
	}
	switch {
	case isSet(c.Secret) || isSet(c.Authorization) || len(c.Timeout) > 0 && string(c.Timeout) != "null":
		return nil, unprocessable("The fields secret, authorization and timeout apply only to a decoder with a url.")
	case r.Builtin != "" && r.Builtin != omameter.Name:
		return nil, rejectField("builtin", "%.40q does not exist. The only built-in decoder is %s.", r.Builtin, omameter.Name)
	case r.Builtin != "" && c.FPort != nil:
		return nil, rejectField("fPort", "applies only to a script, not to a built-in decoder.")
	case r.Builtin == "" && len(bytes.TrimSpace(r.Script)) == 0:
		return nil, rejectField("script", "must not be empty. It must define a function decodeUplink(input).")
	case len(r.Script) > script.MaxSource:
		return nil, rejectField("script", "has %d bytes, but the limit is %d (%d KiB).", len(r.Script), script.MaxSource, script.MaxSource>>10)
	case len(c.Output) > maxOutput:
		return nil, rejectField("output", "has %d bytes, but the limit is %d.", len(c.Output), maxOutput)
	case r.FPort < 0 || r.FPort > maxPort:
		return nil, rejectField("fPort", "%d is not valid: it must be between 0 and %d.", r.FPort, maxPort)
	case r.KeepDays < 0 || r.KeepDays > maxKeepDays:
		return nil, rejectField("keepDays", "%d is not valid: it must be between 0 and %d.", r.KeepDays, maxKeepDays)
	}
	d, err := r.prepare()
	if err == nil && (old == nil || !sameJSON(old.Output, r.Output)) {
		err = d.output.CheckNew()
	}
	if err != nil {
		return nil, unprocessable("%v", err)
	}
	return d, nil
}

// sameJSON reports whether a and b are valid JSON texts that differ at most in insignificant white
// space.
func sameJSON(a, b []byte) bool {
	var x, y bytes.Buffer
	return json.Compact(&x, a) == nil && json.Compact(&y, b) == nil && bytes.Equal(x.Bytes(), y.Bytes())
}

// applyInside validates a change to a script or built-in decoder and writes the result to r. If the
// change contains a script, a worker process loads the script to check it.
func (s *Service) applyInside(ctx context.Context, r *record, c *api.DecoderChange) error {
	d, err := s.changeInside(r.Inside, c)
	if err != nil {
		return err
	}
	*r = (record{Inside: d.insideRecord})
	if !isSet(c.Script) {
		return nil
	}
	problem, err := s.workers.Check(ctx, s.tenant, d.program)
	if problem != "" {
		return rejectField("script", "%s", problem)
	}
	return err
}

// present copies the settings of a script or built-in decoder into its API representation d. It does
// not copy the script's source.
func (r *insideRecord) present(d *api.Decoder) {
	d.Kind = api.DecoderBuiltin
	d.Builtin = r.Builtin
	d.KeepDays = &r.KeepDays
	if r.Builtin == "" {
		d.Kind = api.DecoderScript
		d.FPort = &r.FPort
	}
	if r.Output != nil {
		d.Output = &r.Output
	}
}

// insideDecoder is a script or built-in decoder that has been prepared for running. It is immutable.
type insideDecoder struct {
	*insideRecord
	program *script.Program // nil for a built-in decoder
	output  *decoder.Output
}

func (r *insideRecord) prepare() (d *insideDecoder, err error) {
	d = (&insideDecoder{insideRecord: r})
	if r.Builtin == "" {
		d.program = script.NewProgram(string(r.Script))
	}
	d.output, err = decoder.ParseOutput(r.Output)
	return d, err
}

// outcome is the result of decoding one payload with a script or a built-in decoder.
type outcome struct {
	script.Result
	result   *decoder.Result // nil if Failure is set
	warnings []string
}

// decodeInside decodes one payload with a script or built-in decoder. The argument queue selects the tenant's
// queue in the pool of script workers, which serves its queues round-robin. A bad payload or a failing script
// is reported in o.Failure; the error result is only for other problems.
func (s *Service) decodeInside(ctx context.Context, d *insideDecoder, p decoder.Payload, value []byte, queue string) (o outcome, err error) {
	if d.program == nil {
		o.result, err = d.output.Meter(p, value)
		if err == nil {
			o.warnings = o.result.Warnings
		}
	} else {
		call := script.Call{
			Tenant: s.tenant, Decoder: queue, Program: d.program,
			Bytes: value, FPort: d.FPort, Time: p.At, Path: p.Path.String(),
		}
		if o.Result, err = s.workers.Run(ctx, &call); err != nil {
			return o, err
		}
		err = errors.New(o.Failure)
		if o.Failure == "" {
			o.result, o.warnings, err = d.output.Script(p, o.JSON)
		}
	}
	if err != nil {
		o.Failure = sentence(err.Error())
	}
	return o, nil
}

// DecodesInside reports whether a tenant's decoder is a script or a built-in decoder rather than an
// HTTP service. It implements endpoint.Env.DecodesInside.
func (s *Service) DecodesInside(tenant, name string) bool {
	to, found, _ := s.loadTarget(tenant, name) // a load failure is logged when the decoding job first runs
	return found && to.inside != nil
}
