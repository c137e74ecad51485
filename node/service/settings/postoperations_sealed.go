package settings

import (
	"fmt"

	"dormouse/actors/changelog"
	"dormouse/actors/command"
	"dormouse/actors/nodeenv"
	"dormouse/codec/model"
	"dormouse/codec/wire"
	"dormouse/node/core/system"
)

func postOperationsPlace(tenant string) []byte {
	return nodeenv.SealPlace(wire.ClassDefinition, []byte(tenant+"\x00postOperations"))
}

// recordOf returns the record that stores a tenant's post-registration commands. If they write a secret, the record has
// a redacted text and the encrypted original.
func (p PostOperations) recordOf(tenant, text string, registry *model.Registry) postOperationsRecord {
	r := postOperationsRecord{Text: text, Secrets: command.SecretsToRemember(text, registry)}
	redacted := changelog.BlankURLs(command.Blank(text, registry))
	if redacted != text && p.Env.SealsCommands() {
		r.Text = redacted
		r.Sealed = p.Env.Seal.Seal(nil, []byte(text), postOperationsPlace(tenant))
	}
	return r
}

// textOf returns the real commands of a record.
func (p PostOperations) textOf(tenant string, r *postOperationsRecord) (string, error) {
	if r.Sealed == nil {
		return r.Text, nil
	}
	text, err := p.Env.Seal.Open(nil, r.Sealed, postOperationsPlace(tenant))
	if err != nil {
		return "", fmt.Errorf("cannot decrypt the commands that tenant %s runs after each registration, so enter them again: %w", tenant, err)
	}
	return string(text), nil
}

func sealedCommands(tenant string, d *system.Defined[postOperationsRecord]) []system.SealedField {
	return []system.SealedField{{Value: &d.Record.Sealed, Place: postOperationsPlace(tenant)}}
}
