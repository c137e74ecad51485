package provision

import "slices"

// Text is a field by its JSON name with a value as CSV has it. "" is absent.
type Text struct{ Name, Value string }

// Judge makes lines out of what the files of other programs say of devices: by the
// rules of this package, and against the good lines before, as a Reader does with CSV.
type Judge struct {
	rules   Rules
	earlier earlier
}

// NewJudge is a judge that has seen no line.
func NewJudge(rules Rules) *Judge { return &Judge{rules, newEarlier()} }

// Line judges one device and its servers, where it has a list of them. found are faults
// that the file has already; a name that is no field of the table is a mistake of the
// caller.
func (j *Judge) Line(number int, device []Text, list [][]Text, found ...Fault) Line {
	b := builder{rules: j.rules, faults: slices.Clone(found)}
	fillTexts(&b, devices, &b.device, "", device)
	for i, texts := range list {
		var s Server
		fillTexts(&b, servers, &s, serverName(i), texts)
		b.device.Servers = append(b.device.Servers, s)
	}
	if len(list) > MaxServers {
		b.faults = append(b.faults, Fault{Name: serversName, Reason: "has too many entries"})
	}
	b.related()
	j.earlier.find(&b)
	if len(b.faults) > 0 {
		return Line{Number: number, Device: Device{Endpoint: b.device.Endpoint}, Faults: b.faults}
	}
	j.earlier.add(&b.device, number)
	return Line{Number: number, Device: b.device}
}

func fillTexts[T any](b *builder, t *table[T], v *T, at string, texts []Text) {
	for _, text := range texts {
		i := t.find("", text.Name)
		if i < 0 {
			panic("provision: there is no field " + text.Name)
		}
		if text.Value != "" {
			set(b, &t.columns[i], v, at, text.Value)
		}
	}
}
