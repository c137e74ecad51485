package settings

import (
	"context"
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

// Reseal encrypts the post-registration commands of the given tenants with the current seal key. It returns the number of
// tenants whose commands had an older key.
func (p PostOperations) Reseal(ctx context.Context, tenants []string) (count int, err error) {
	return postOperationsKind.Reseal(ctx, p.Group, tenants, func(tenant string, d *system.Defined[postOperationsRecord]) (bool, error) {
		if d.Record.Sealed == nil || p.Env.Seal.Current(d.Record.Sealed) {
			return false, nil
		}
		text, err := p.textOf(tenant, &d.Record)
		if err != nil {
			return false, err
		}
		d.Record.Sealed = p.Env.Seal.Seal(nil, []byte(text), postOperationsPlace(tenant))
		return true, nil
	})
}
