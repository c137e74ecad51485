package command

import (
	"encoding/json"
	"slices"
	"strings"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
)

// MentionsUpdate is a quick test. If it is false, no line of the text has a Line.Firmware.
func MentionsUpdate(text string) bool {
	return strings.Contains(text, FirmwareUpdate.String()) || strings.Contains(text, SoftwareUpdate.String())
}

// UpdatesFirmware reports that a line of the text updates firmware or software. The verb in a value or a
// comment is none.
func UpdatesFirmware(text string) bool {
	if !MentionsUpdate(text) {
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

// softwareUpdate reads [-only] and a list in JSON.
func (s *scanner) softwareUpdate(l *Line) (err error) {
	u := new(platform.SoftwareUpdate)
	if u.Only, err = s.flag("-only"); err != nil {
		return err
	}
	rest, at, err := s.rest()
	if err != nil {
		return err
	}
	d := json.NewDecoder(strings.NewReader(rest))
	d.DisallowUnknownFields()
	if d.Decode(&u.Items) != nil || u.Items == nil || d.InputOffset() != int64(len(rest)) {
		return s.fail(at, "expected a list in JSON; its objects may have name, version, url, softwareType, action and force")
	}
	if err := u.Check(); err != nil {
		return s.fail(at, "%v", err)
	}
	l.Software, l.Firmware = u, new(platform.FirmwareUpdate)
	if all := l.Packages(); len(all) > 0 {
		l.Firmware = &all[0]
	}
	return nil
}

// Packages are those that the line installs. Of a list they are those with a URL.
func (l *Line) Packages() (all []platform.FirmwareUpdate) {
	if l.Software == nil && l.Firmware != nil {
		return append(all, *l.Firmware)
	}
	for n := 0; l.Software != nil && n < len(l.Software.Items); n++ {
		if i := l.Software.Items[n]; !i.Deletes() && i.URL != "" {
			all = append(all, i.Update())
		}
	}
	return all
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
