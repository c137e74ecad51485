package endpoint

import (
	"bytes"
	"encoding/json"

	"dormouse/actors/campaign/campaignwork"
	"dormouse/actors/changelog"
	"dormouse/actors/nodeenv"
	"dormouse/codec/sealedrecord"
	"dormouse/codec/wire"
)

// A device's part in a firmware campaign keeps the command for a retry. If that has a URL with credentials, the record
// has the command in redacted form, and the original in encrypted form. Only the device's own actor sees the original.

func (h campaignHost) partsPlace() []byte {
	return nodeenv.SealPlace(wire.ClassCampaigns, wire.EndpointKey(h.e.id))
}

// SealParts returns the value to store for the record of the device's parts.
func (h campaignHost) SealParts(record []byte) []byte {
	env := h.e.shard.Env
	if !bytes.Contains(record, []byte("://")) || !env.SealsCommands() {
		return record
	}
	parts, _ := campaignwork.ParseParts(record) // it has just been encoded
	var originals []campaignwork.PartCommand
	hasCredentials := false
	for _, p := range parts {
		original := p.Command
		originals = append(originals, original)
		p.Command.Text = changelog.BlankURLs(original.Text)
		p.Command.Extra = changelog.BlankURLs(original.Extra)
		hasCredentials = hasCredentials || p.Command != original
	}
	if !hasCredentials {
		return record
	}
	plain, _ := json.Marshal(originals) // strings can always be encoded
	return campaignwork.AppendParts(sealedrecord.AppendHead(nil, env.Seal.Seal(nil, plain, h.partsPlace())), parts)
}

// openParts reverses SealParts. If the commands cannot be decrypted, they stay redacted, so that the parts can still end.
func (h campaignHost) openParts(value []byte) []byte {
	sealed, record := sealedrecord.Cut(value)
	if sealed == nil {
		return record
	}
	parts, _ := campaignwork.ParseParts(record) // the caller reports a damaged record
	var originals []campaignwork.PartCommand
	plain, err := h.e.shard.Env.Seal.Open(nil, sealed, h.partsPlace())
	if err != nil || json.Unmarshal(plain, &originals) != nil || len(originals) != len(parts) {
		return record
	}
	for i, p := range parts {
		if p.Command.Text != "" { // a restore may have ruled out the retry
			p.Command = originals[i]
		}
	}
	return campaignwork.AppendParts(nil, parts)
}
