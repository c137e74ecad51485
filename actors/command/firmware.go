package command

import (
	"encoding/json"
	"slices"
	"strings"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
)

// UpdatesFirmware reports that a line of the text is a firmware update. The verb in a value or a
// comment is none.
func UpdatesFirmware(text string) bool {
	if !strings.Contains(text, FirmwareUpdate.String()) {
		return false
	}
	lines, _ := ParseBlanked(text) // an error gives no lines
	return slices.ContainsFunc(lines, func(l Line) bool { return l.Firmware != nil })
}

// firmwareUpdate reads [-f] name;version[;url]. The URL may hold semicolons; a name or
// a version that holds one stands in quotes.
func (s *scanner) firmwareUpdate(l *Line) (err error) {
	u := new(platform.FirmwareUpdate)
	if u.Force, err = s.flag("-f"); err != nil {
		return err
	}
	rest, at, err := s.rest()
	if err != nil {
		return err
	}
	ok := strings.Contains(rest, ";") && !strings.HasPrefix(rest, "-")
	for _, field := range []*string{&u.Name, &u.Version} {
		if ok {
			*field, rest, ok = cutField(rest)
		}
	}
	if u.URL = strings.TrimSpace(rest); !ok {
		return s.fail(at, "expected [-f] name;version;url")
	}
	if err := u.Check(); err != nil {
		return s.fail(at, "%v", err)
	}
	l.Firmware = u
	return nil
}

// cutField takes the text before the next semicolon, or a JSON string that ends there.
func cutField(text string) (field, rest string, ok bool) {
	if text = strings.TrimSpace(text); !strings.HasPrefix(text, `"`) {
		field, rest, _ = strings.Cut(text, ";")
		return strings.TrimSpace(field), rest, true
	}
	d := json.NewDecoder(strings.NewReader(text))
	if d.Decode(&field) != nil {
		return "", "", false
	}
	between, rest, _ := strings.Cut(text[d.InputOffset():], ";")
	return strings.TrimSpace(field), rest, strings.TrimSpace(between) == ""
}

// ChangesObject reports a line that may write to an object or execute something of it.
func (l *Line) ChangesObject(d *Device, object uint16) bool {
	switch l.Verb {
	case Coap:
		prefix := "/" + d.uri(lwm2m.NewPath(object)) + "/"
		return l.Raw.Method != coap.GET && strings.HasPrefix("/"+strings.Trim(l.Raw.Path, "/")+"/", prefix)
	case Write, WriteComposite, WriteBinary, Execute, ExecuteLegacy, Create, Delete:
		inside := lwm2m.NewPath(object).Contains
		return slices.ContainsFunc(l.Paths, inside) || slices.ContainsFunc(l.Values, func(v Value) bool { return inside(v.Path) })
	}
	return false
}
