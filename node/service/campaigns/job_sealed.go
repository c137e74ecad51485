package campaigns

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/command"
	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

// A job whose command writes a secret, or has a URL with credentials, is stored in redacted form, together with the
// encrypted originals. The Store converts between the two forms, so that all other code works with the real command.

// originals are the fields of a job that can contain the secrets of its command.
type originals struct {
	Prototype     json.RawMessage `json:"prototype"`
	Note          string          `json:"note,omitempty"`
	PlanPrototype json.RawMessage `json:"planPrototype,omitempty"`
	PlanName      string          `json:"planName,omitempty"`
	PlanNote      string          `json:"planNote,omitempty"`
	PlanURL       string          `json:"planUrl,omitempty"`
}

func originalsOf(j *Job) originals {
	o := originals{Prototype: j.Prototype, Note: j.Note}
	if c := j.Campaign; c != nil {
		o.PlanPrototype, o.PlanName, o.PlanNote = c.Plan.Prototype, c.Plan.Name, c.Plan.Note
		if c.Plan.Firmware != nil {
			o.PlanURL = c.Plan.Firmware.URL
		}
	}
	return o
}

func (o originals) putInto(j *Job) {
	j.Prototype, j.Note = o.Prototype, o.Note
	if c := j.Campaign; c != nil {
		c.Plan.Prototype, c.Plan.Name, c.Plan.Note = o.PlanPrototype, o.PlanName, o.PlanNote
		if o.PlanURL != "" && c.Plan.Firmware != nil {
			c.Plan.Firmware = new(*c.Plan.Firmware) // a copy of the job shares it
			c.Plan.Firmware.URL = o.PlanURL
		}
	}
}

func (o originals) redacted(text string, registry *model.Registry) originals {
	o.Prototype = redactPrototype(o.Prototype, registry)
	if o.PlanPrototype != nil {
		o.PlanPrototype = redactPrototype(o.PlanPrototype, registry)
	}
	for _, note := range []*string{&o.Note, &o.PlanName, &o.PlanNote} {
		*note = changelog.BlankURLs(command.BlankNote(*note, text, registry))
	}
	o.PlanURL = changelog.BlankURLs(o.PlanURL)
	return o
}

func redactPrototype(prototype json.RawMessage, registry *model.Registry) json.RawMessage {
	return json.RawMessage(changelog.BlankURLs(string(command.BlankJSON(prototype, registry))))
}

func sealPlace(tenant string, id int64) []byte {
	return nodeenv.SealPlace(wire.ClassBulk, wire.BulkKey(wire.BulkJob, tenant, id))
}

// recordOf returns the record to store for a job.
func (s *Store) recordOf(j *Job) ([]byte, error) {
	text := j.CommandText()
	registry := s.ModelOf(j)
	hasSecret := command.Blank(text, registry) != text || changelog.BlankURLs(string(j.Prototype)) != string(j.Prototype)
	if hasSecret || j.Prototype == nil {
		j.Sealed = nil // it belongs to an earlier command that could not be decrypted
	}
	record, err := j.Record()
	if err != nil || !hasSecret || !s.Env.SealsCommands() {
		return record, err
	}
	plain, err := json.Marshal(originalsOf(j))
	if err != nil {
		return nil, err
	}
	stored := *j
	if j.Campaign != nil {
		stored.Campaign = new(*j.Campaign)
	}
	originalsOf(j).redacted(text, registry).putInto(&stored)
	stored.Sealed = s.Env.Seal.Seal(nil, plain, sealPlace(s.Tenant, j.ID))
	return stored.Record()
}

// unseal gives a stored job its real command. If that cannot be decrypted, the job stays redacted, so that it can still
// be listed and cancelled.
func (s *Store) unseal(j *Job) { unsealJob(&s.Env.Base, s.Tenant, j) }

func unsealJob(env *nodeenv.Base, tenant string, j *Job) {
	if j.Sealed == nil {
		return
	}
	var o originals
	plain, err := env.Seal.Open(nil, j.Sealed, sealPlace(tenant, j.ID))
	if err == nil && json.Unmarshal(plain, &o) == nil {
		o.putInto(j)
		j.Sealed = nil
	}
}

var errSealed = api.Refuse(api.ErrConflict,
	"The command contains a secret that cannot be decrypted, because its seal key is missing. Cancel it, and send the command again.")

// Operation returns the operation that the job sends to each device.
func (j *Job) Operation() (platform.NewOperation, error) {
	if j.Sealed != nil && bytes.Contains(j.Prototype, []byte(model.Blanked)) {
		return platform.NewOperation{}, errSealed
	}
	return platform.ParsePrototype(j.Prototype)
}

// Reseal encrypts the commands of all tenants' jobs in a shard with the current seal key, and returns how many of them had
// an older key.
func (s *Store) Reseal(ctx context.Context, shard ids.Shard) (count int, err error) {
	outdated := map[*Job]string{}
	isSealed := func(record []byte) bool { return bytes.Contains(record, []byte(`"sealed"`)) }
	err = EachJob(s.Env.State, shard, []byte{byte(wire.BulkJob)}, isSealed, func(tenant string, j *Job) {
		if j.Sealed == nil || s.Env.Seal.Current(j.Sealed) {
			return
		}
		s.In(tenant).unseal(j)
		if j.Sealed == nil || j.Step() != Finished { // a finished job whose key is lost has nothing to keep
			outdated[j] = tenant
		}
	})
	if err != nil || len(outdated) == 0 {
		return 0, err
	}
	at, isLed := s.o.Door.Led(shard)
	if !isLed {
		return 0, endpoint.ErrElsewhere
	}
	for j, tenant := range outdated {
		if j.Sealed != nil {
			return count, errSealed
		}
		_, err := s.In(tenant).ChangeJob(ctx, at, j.ID, func(time.Time, *Job) {})
		if err != nil && !errors.Is(err, api.ErrNotFound) {
			return count, err
		}
		count++
	}
	return count, nil
}
