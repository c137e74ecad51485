package backup

import (
	"encoding/json"
	"slices"
	"strings"

	"dormouse/actors/command"
	"dormouse/actors/connector"
	"dormouse/actors/firmware"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/node/protocols"
)

// This file decides which queued work may be repeated after a restore. The old cluster kept running
// after the backup, so any queued work may already have run. Only the work listed here stays queued.
// Everything else is assumed to have a side effect, including new verbs, new kinds of jobs and command
// text that cannot be parsed.

// repeatableVerbs lists the device commands that are safe to run twice, because they only read or are
// idempotent.
var repeatableVerbs = []command.Verb{
	command.Read, command.ReadComposite, command.Discover, command.Serialization,
	command.Observe, command.ObserveComposite, command.CancelObservation, command.WriteAttributes,
	command.Write, command.WriteComposite, command.DeliverKeys,
}

// binaryAppDataObject is the OMA object 19, whose values are messages to an application on the device.
const binaryAppDataObject = 19

// actionObjects lists the LwM2M objects in which a Write starts an action, such as a download.
var actionObjects = []uint16{firmware.FirmwareObject, firmware.PackageObject, firmware.ComponentObject, binaryAppDataObject}

// actionResources is a set of LwM2M resources that are unsafe to write twice, keyed by object ID and resource ID. It
// need not include the objects in actionObjects, all of whose resources count as unsafe.
type actionResources map[[2]uint16]bool

// builtInActionResources returns the resources of the built-in LwM2M objects to which a Write must not be repeated
// after a restore, because it has a side effect.
func builtInActionResources() actionResources {
	all := actionResources{{3, 13}: true} // Current Time: a second Write would set the clock back
	for _, o := range model.Core().Objects() {
		all.add(o)
	}
	return all
}

// add adds to the set those resources of o for which a Write probably triggers an action, such as a download. It
// recognizes them by a name like "Package URI", or by their being write-only without being secret.
func (all actionResources) add(o *model.Object) {
	for i := range o.Resources {
		r := &o.Resources[i]
		name := strings.ToLower(strings.NewReplacer(" ", "", "_", "", "-", "").Replace(r.Name))
		takesPackage := strings.HasSuffix(name, "package") || strings.HasSuffix(name, "packageuri") || strings.HasSuffix(name, "packageurl")
		if takesPackage || r.Operations == model.Write && !r.Secret() {
			all[[2]uint16{o.ID, r.ID}] = true
		}
	}
}

// startsAction reports whether writing to the path does more than set a value.
func (all actionResources) startsAction(p lwm2m.Path) bool {
	if p.IsRoot() {
		return false
	}
	isResource := p.IsResource() || p.IsResourceInstance()
	return slices.Contains(actionObjects, p.Object()) || isResource && all[[2]uint16{p.Object(), p.Resource()}]
}

// noteActionResources records which resources of an uploaded LwM2M object definition are unsafe to write twice. The
// restore uses this to decide which queued operations may still run. No stored record is changed.
func (r *restore) noteActionResources(_ ids.Shard, key, value []byte) error {
	o, err := protocols.ParseStoredDefinition(key, value)
	if o != nil {
		// A definition affects the operations of all tenants, because failing a harmless Write does less damage than
		// repeating a harmful one.
		r.actions.add(o)
	}
	return err
}

// repeatableConnectorVerbs lists the server's maintenance commands that are safe to run twice, because they change
// nothing for any device.
var repeatableConnectorVerbs = []connector.Verb{connector.Help, connector.Migrate}

// mayRepeatCommand reports whether the device commands in text, one per line, are all safe to run twice. It skips the
// given number of already completed commands. It returns false if text is empty or cannot be parsed.
func (all actionResources) mayRepeatCommand(text string, done int) bool {
	lines, err := command.Parse(text)
	return err == nil && len(lines) > 0 && !slices.ContainsFunc(lines[min(done, len(lines)):], all.hasSideEffect)
}

func (all actionResources) hasSideEffect(l command.Line) bool {
	if l.Verb != command.Write && l.Verb != command.WriteComposite {
		return !slices.Contains(repeatableVerbs, l.Verb)
	}
	return slices.ContainsFunc(l.Paths, all.startsAction) || slices.ContainsFunc(l.Values, func(v command.Value) bool { return all.startsAction(v.Path) })
}

// mayRepeatPrototype reports whether a bulk operation is safe to run twice on the same device, given the JSON template
// of its per-device operations.
func (all actionResources) mayRepeatPrototype(prototype json.RawMessage) bool {
	op, err := platform.ParsePrototype(prototype)
	return err == nil && (op.Retry || all.mayRepeatCommand(op.Text, 0))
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
