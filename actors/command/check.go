package command

import (
	"errors"

	"dormouse/codec/lwm2m"
)

// Check returns a *SyntaxError if a parsed line could never be sent to the device, for example because
// a value does not fit its resource's type or because values contradict each other. Conditions that may
// still change, such as the content of a file and the formats that the device accepts, are checked only
// when the line is sent.
func Check(lines []Line, d *Device) error {
	fresh := *d
	fresh.Refused = nil
	for i := range lines {
		l := &lines[i]
		if l.Local() || l.File != "" || l.Firmware != nil {
			continue
		}
		if _, err := l.Request(&fresh); err != nil {
			return l.toSyntaxError(err)
		}
	}
	return nil
}

// CheckValues validates the resource values that the command lines would write. It converts each line's
// values to the device's resource types and passes them to the callback judge. If the callback returns an
// error, CheckValues returns a *SyntaxError. A line that writes a file is checked only if the file has been
// loaded.
func CheckValues(lines []Line, d *Device, judge func([]lwm2m.Node) error) error {
	for i := range lines {
		l := &lines[i]
		nodes, err := l.writtenValues(d)
		if err != nil {
			return l.toSyntaxError(err)
		}
		if err := judge(nodes); err != nil {
			return l.fail(len(l.Verb.String())+1, "%s", l.blankRejection(err, d.Model))
		}
	}
	return nil
}

// writtenValues returns the typed resource values that the line writes. It returns nil if the line writes
// nothing, or if it writes a file that has not been loaded.
func (l *Line) writtenValues(d *Device) ([]lwm2m.Node, error) {
	switch l.Verb {
	case WriteBinary:
		if l.File != "" && l.Payload == nil {
			return nil, nil
		}
		v := lwm2m.Opaque(l.Payload)
		if d.types().KindOf(l.Paths[0]) == lwm2m.KindString {
			v = lwm2m.String(string(l.Payload))
		}
		return []lwm2m.Node{{Path: l.Paths[0], Value: v}}, nil
	case Write, WriteComposite, Create:
		t, err := l.typed(d, byLook)
		if err == nil && l.Verb == Create && l.Instance.Instance() == anyInstance {
			_, t.nodes = l.created(d, lwm2m.FormatSenMLJSON, t.nodes)
		}
		return t.nodes, err
	}
	return nil, nil
}

// toSyntaxError converts err to a *SyntaxError. An error that has no position yet is positioned at the first
// argument of the line.
func (l *Line) toSyntaxError(err error) error {
	var at *SyntaxError
	if errors.As(err, &at) {
		return at
	}
	return l.fail(len(l.Verb.String())+1, "expected a command that can be sent to a device: %v", err)
}

// MaxFile is the maximum size in bytes of the file in a WriteBinary line. The whole file is held in
// memory while it is sent.
const MaxFile = 16 << 20

// WithFile returns a copy of the line whose payload is b, the content of the line's file. b is not
// copied.
func (l *Line) WithFile(b []byte) Line {
	line := *l
	line.Payload = b
	if b == nil {
		line.Payload = []byte{}
	}
	return line
}
