package endpoint

import (
	"fmt"

	"dormouse/actors/changelog"
	"dormouse/actors/command"
	"dormouse/actors/nodeenv"
	"dormouse/actors/operations"
	"dormouse/codec/model"
	"dormouse/codec/wire"
)

// An operation that writes a secret, or has a URL with credentials, is stored with a redacted text, and with its real
// command in encrypted form. Only the functions of this file see the real command.

// unreadableCommand is the failure of an operation whose command cannot be decrypted.
const unreadableCommand = "the command contains a secret that cannot be decrypted, because its seal key is missing; send the command again"

// SealsCommands reports whether commands with secrets are encrypted when they are stored.
func (env *Env) SealsCommands() bool { return env.Seal != nil }

func commandPlace(op *operations.Operation) []byte {
	return nodeenv.SealPlace(wire.ClassOperation, wire.OperationKey(op.ID))
}

// setCommand gives an unfinished operation its command. The caller saves the operation.
func (e *Endpoint) setCommand(op *operations.Operation, text string) {
	env := e.shard.Env
	op.Text, op.Encrypted = text, ""
	if !env.SealsCommands() {
		return
	}
	registry := env.ModelOf(e.reg().Tenant)
	if hasSecret(text, registry) {
		op.Encrypted = string(env.Seal.Seal(nil, []byte(text), commandPlace(op)))
		blankOperation(op, registry)
		op.BlankURLs()
	}
}

func hasSecret(text string, registry *model.Registry) bool {
	return changelog.BlankURLs(command.Blank(text, registry)) != text
}

// commandOf returns the real command of an operation, or "" if that cannot be decrypted.
func (e *Endpoint) commandOf(op *operations.Operation) string {
	if op.Encrypted == "" {
		return op.Text
	}
	text, _ := e.shard.Env.Seal.Open(nil, []byte(op.Encrypted), commandPlace(op)) // an error gives no text
	return string(text)
}

// redact removes the secrets from everything that an operation stores in the clear, such as the results of its lines.
func (e *Endpoint) redact(op *operations.Operation) {
	registry := e.shard.Env.ModelOf(e.reg().Tenant)
	if op.Encrypted == "" {
		blankOperation(op, registry)
		return
	}
	redacted := op.Text
	op.Text = e.commandOf(op) // a failure may quote the real command
	blankOperation(op, registry)
	op.Text = redacted
	op.BlankURLs()
}

// resealCommands encrypts the commands of the device's unfinished operations with the current seal key.
func (e *Endpoint) resealCommands(fx *Effects) error {
	seal := e.shard.Env.Seal
	for _, op := range e.activeOperations() {
		if op.Encrypted == "" || seal.Current([]byte(op.Encrypted)) {
			continue
		}
		text, err := seal.Open(nil, []byte(op.Encrypted), commandPlace(op))
		if err != nil {
			return fmt.Errorf("cannot re-encrypt the command of operation %s, so cancel that operation: %w", op.ID, err)
		}
		op.Encrypted = string(seal.Seal(nil, text, commandPlace(op)))
		e.putOperation(op, fx)
	}
	return nil
}
