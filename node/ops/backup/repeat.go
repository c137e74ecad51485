package backup

import (
	"encoding/json"
	"slices"

	"dormouse/actors/command"
	"dormouse/actors/connector"
	"dormouse/codec/platform"
)

// This file decides which queued work may be repeated after a restore. The old cluster kept running
// after the backup, so any queued work may already have run, or may have been cancelled or superseded.
// Only the work listed here stays queued. Everything else is assumed to have a side effect, including new
// verbs, new kinds of jobs and command text that cannot be parsed.

// repeatableVerbs lists the device commands that are safe to run twice, because they cannot undo a later change. A
// Write is not among them, because it would overwrite a value that was written after the backup.
var repeatableVerbs = []command.Verb{
	command.Read, command.ReadComposite, command.Discover, command.Serialization,
	command.Observe, command.ObserveComposite, command.DeliverKeys,
}

// repeatableConnectorVerbs lists the server's maintenance commands that are safe to run twice, because they change
// nothing for any device.
var repeatableConnectorVerbs = []connector.Verb{connector.Help, connector.Migrate}

// mayRepeatCommand reports whether the device commands in text, one per line, are all safe to run twice. It skips the
// given number of already completed commands. It returns false if text is empty or cannot be parsed.
func mayRepeatCommand(text string, done int) bool {
	lines, err := command.Parse(text)
	return err == nil && len(lines) > 0 && !slices.ContainsFunc(lines[min(done, len(lines)):], hasSideEffect)
}

func hasSideEffect(l command.Line) bool { return !slices.Contains(repeatableVerbs, l.Verb) }

// mayRepeatPrototype reports whether a bulk operation is safe to run twice on the same device, given the JSON template
// of its per-device operations.
func mayRepeatPrototype(prototype json.RawMessage) bool {
	op, err := platform.ParsePrototype(prototype)
	return err == nil && (op.Retry || mayRepeatCommand(op.Text, 0))
}

// mayRepeatConnectorJob reports whether the commands that the maintenance job j has not finished are all safe to run
// twice. The text must contain all of the job's commands. It returns false for other kinds of jobs, such as imports.
func mayRepeatConnectorJob(j *connector.Job, text string) bool {
	if j.Kind != connector.Shell {
		return false
	}
	commands, err := connector.Parse(text)
	return err == nil && !slices.ContainsFunc(commands[min(int(j.Command), len(commands)):], func(c connector.Command) bool {
		return !slices.Contains(repeatableConnectorVerbs, c.Verb)
	})
}
