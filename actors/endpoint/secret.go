package endpoint

import (
	"encoding/json"
	"errors"

	"dormouse/actors/changelog"
	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

// blankOperation redacts the secrets in an operation whose command text is no longer needed. They then stay hidden even
// if the object definition that marks them as secret is deleted. It reports whether the operation has changed.
func blankOperation(op *operations.Operation, registry *model.Registry) bool {
	was := *op
	p := platform.Operation{
		Text: op.Text, Results: json.RawMessage(op.Results), Result: op.Output, Failure: op.Failure,
		Fragments: storedFragments(op.Extra),
	}
	description := string(p.Fragments.Get("description"))
	command.BlankOperation(&p, registry)
	op.Text = p.Text
	op.Results = string(p.Results)
	op.Output = p.Result
	op.Failure = p.Failure
	if string(p.Fragments.Get("description")) != description {
		op.Extra = string(p.Fragments.Append(nil))
	}
	return *op != was
}

// blankStored redacts the secrets in a device's finished operations and stored resource values before it moves to
// another tenant. The writes are added to b.
func (e *Endpoint) blankStored(all []ids.Operation, registry *model.Registry, b *wire.Batch) error {
	// Records can contain secrets if an older release stored them, or if the object definition was added later.
	for _, id := range all {
		switch op, err := e.stored(id); {
		case errors.Is(err, ErrNotFound):
		case err != nil:
			return err
		case op.Status.Ended() && detachOperation(op, registry):
			operations.Save(b, op)
		}
	}
	if !e.readValues() {
		return ErrBusy
	}
	for p, known := range e.values {
		if !registry.Secret(p) && !known.long && known.value.Kind() != lwm2m.KindString {
			continue
		}
		key := wire.ValueKey(e.id, p)
		raw, _, err := e.shard.state().Get(e.shard.ID, wire.ClassValue, key, nil)
		if err != nil {
			return err
		}
		v, err := ParseLastValue(raw)
		if err != nil { // nothing shows a damaged value
			continue
		}
		if redacted := redactMovedValue(p, v.Value, registry); !v.Value.Equal(redacted) {
			v.Value = redacted
			e.values[p] = newKnownValue(&v)
			b.Put(wire.ClassValue, key, v.Append(nil))
		}
	}
	return nil
}

// blankValue returns a resource's value as it is stored: without a secret, and without the credentials in a Package URI.
func (e *Endpoint) blankValue(p lwm2m.Path, v lwm2m.Value) lwm2m.Value {
	if v.Kind() == lwm2m.KindString && p.Len() == 3 && (p.Object() == firmware.FirmwareObject || p.Object() == firmware.ComponentObject) {
		v = lwm2m.String(changelog.BlankURLs(v.Text()))
	}
	return e.shard.Env.ModelOf(e.common().Tenant).Blank(p, v)
}
