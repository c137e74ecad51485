package endpoint

import (
	"encoding/json"

	"dormouse/actors/firmware"
	"dormouse/actors/nodeenv"
	"dormouse/codec/wire"
)

// A firmware job whose URLs contain credentials is stored with redacted URLs, and with the originals in encrypted form.
// Only the device's own actor sees the originals.

func (h firmwareHost) jobPlace() []byte {
	return nodeenv.SealPlace(wire.ClassFirmware, wire.EndpointKey(h.e.id))
}

// LoadJob reads the device's job. If its URLs cannot be decrypted, they stay redacted, so that the job can still end.
func (h firmwareHost) LoadJob() (*firmware.Job, error) {
	env := h.e.shard.Env
	j, err := firmware.Load(h.e.shard.state(), env.Shards, h.e.id)
	if err != nil || j == nil || j.Sealed == nil {
		return j, err
	}
	var originals []string
	plain, unreadable := env.Seal.Open(nil, j.Sealed, h.jobPlace())
	if unreadable == nil && json.Unmarshal(plain, &originals) == nil {
		j.RestoreCredentials(originals)
	}
	j.Sealed = nil
	return j, nil
}

// SealJob returns the record to store for a job with credentials, or nil if the job is stored as it is.
func (h firmwareHost) SealJob(j *firmware.Job) []byte {
	env := h.e.shard.Env
	redacted, originals := j.WithoutCredentials()
	if redacted == nil || !env.SealsCommands() {
		return nil
	}
	plain, _ := json.Marshal(originals) // strings can always be encoded
	redacted.Sealed = env.Seal.Seal(nil, plain, h.jobPlace())
	return redacted.Append(nil)
}
