package command

import (
	"encoding/json"
	"slices"
	"strings"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
)

// MentionsUpdate reports whether the command text contains the firmware or software update verb
// anywhere. It is a quick check that avoids parsing: if it returns false, no line of the text has
// Line.Firmware set.
func MentionsUpdate(text string) bool {
	return strings.Contains(text, FirmwareUpdate.String()) || strings.Contains(text, SoftwareUpdate.String())
}

// UpdatesFirmware reports whether a line of the command text updates firmware or software. An update
// verb inside a value or a comment does not count.
func UpdatesFirmware(text string) bool {
	if !MentionsUpdate(text) {
		return false
	}
	lines, _ := ParseBlanked(text) // an error gives no lines
	return slices.ContainsFunc(lines, func(l Line) bool { return l.Firmware != nil })
}

// firmwareUpdate parses the arguments "[-f] name;version[;url]" into l.Firmware. The URL may contain
// semicolons, but a name or version that contains a semicolon must be quoted.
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
	u.URL = strings.TrimSpace(rest)
	if !ok {
		return s.fail(at, "expected [-f] name;version;url")
	}
	if err := u.Check(); err != nil {
		return s.fail(at, "%v", err)
	}
	l.Firmware = u
	return nil
}

// softwareUpdate parses the arguments of a software update, an optional -only flag followed by a JSON
// array of packages, into l.Software. It sets l.Firmware to the first package to install, or to an
// empty update if there is no such package.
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
		return s.fail(at, "expected a JSON array of objects with the fields name, version, url, softwareType, action or force")
	}
	if err := u.Check(); err != nil {
		return s.fail(at, "%v", err)
	}
	l.Software = u
	l.Firmware = new(platform.FirmwareUpdate)
	if all := l.Packages(); len(all) > 0 {
		l.Firmware = &all[0]
	}
	return nil
}

// Packages returns the firmware or software packages that the line installs. For a software list, these
// are the items that have a URL and are not deletions.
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

// cutField splits text at the first semicolon and returns the trimmed field and the remainder. A field
// that begins with a double quote is parsed as a JSON string and may contain semicolons. ok is false if
// that string is malformed or is followed by anything other than a semicolon.
func cutField(text string) (field, rest string, ok bool) {
	text = strings.TrimSpace(text)
	if !strings.HasPrefix(text, `"`) {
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

// ChangesObject reports whether the line may modify the given LwM2M object or execute one of its
// resources.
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
