package devicepast

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// devicePaths are the API paths below which a device's ID or endpoint name selects the device.
var devicePaths = []string{platform.ObjectsPath, platform.GlobalIDsPath, platform.RegistrationsPath, platform.DevicesPath, platform.CredentialsPath}

// changePhrases describe the activities of the audit log. Other activities are shown by their names.
var changePhrases = map[string]string{
	"device.created":       "added the device",
	"device.changed":       "changed the device's configuration",
	"device.erased":        "erased the device's older data",
	"device.erasureFailed": "got an error while erasing the device's older data",
	"device.invalidated":   "ended the device's registration",
	"device.removed":       "removed the device",
	"device.replaced":      "replaced the device",
	"device.suspension":    "resumed the device",
	"object.changed":       "changed the device's inventory entry",
	"credentials.created":  "gave the device a key",
	"credentials.changed":  "changed the device's key",
	"credentials.rotated":  "began a rotation of the device's key",
	"credentials.retired":  "retired the device's old key",
	"credentials.removed":  "removed the device's key",
	"child.added":          "changed the device's parents or children",
}

// linkSentences describe the activities that concern a parent and a child. Their arguments are the user, the child and the parent.
var linkSentences = map[string]string{"child.added": "%s added %s to %s.", "child.removed": "%s removed %s from %s."}

// addChanges adds the entries of the audit log that name the device.
func (b *builder) addChanges(v Viewer, name string, objectName func(ids.Object) string) error {
	id := b.Device.String()
	names := slices.Compact([]string{id, name, url.PathEscape(name)})
	count := 0
	trimmed, err := v.Audit.EachChange(v.User, api.Span{From: b.From, To: b.To}, names, func(e *access.Entry) bool {
		if !isAbout(e, id, names) {
			return true
		}
		at := e.ID.Time()
		count++
		if count > maxPerKind {
			b.addCutGap(span{b.From, at}, "changes")
			return false
		}
		b.add(span{at, at}, platform.TimelineEntry{Kind: platform.TimelineChange, Text: describeChange(e, b.Device, objectName), ID: e.ID.String(), User: e.Actor})
		return true
	})
	if !trimmed.IsZero() {
		b.addGap(span{time.Time{}, trimmed}, platform.GapNotRecorded, "The audit log no longer has the users' changes of this time.")
	}
	return err
}

// isAbout reports whether an audit entry concerns the device with the given ID, which the API's paths call by one of names.
func isAbout(e *access.Entry, id string, names []string) bool {
	if strings.HasPrefix(e.Activity, "child.") && (strings.HasSuffix(e.What, "/"+id) || bytes.Contains(e.After, []byte(`"`+id+`"`))) {
		return true
	}
	for _, path := range devicePaths {
		for _, name := range names {
			if strings.HasPrefix(e.What+"/", path+"/"+name+"/") {
				return true
			}
		}
	}
	return false
}

// describeChange names a change and the fields that it has affected. It never shows their values, which may be secret.
func describeChange(e *access.Entry, device ids.Object, objectName func(ids.Object) string) string {
	parent, child, isLink := parseLink(e)
	if isLink {
		name := func(id ids.Object) string {
			if id == device {
				return "the device"
			}
			return objectName(id)
		}
		return fmt.Sprintf(linkSentences[e.Activity], e.Actor, name(child), name(parent))
	}
	var after map[string]json.RawMessage
	_ = json.Unmarshal(e.After, &after) // many entries have no object
	phrase, isKnown := changePhrases[e.Activity]
	detail := ""
	switch {
	case !isKnown:
		phrase = "made the change " + e.Activity
	case e.Activity == "device.suspension" && string(after["suspended"]) == "true":
		phrase = "suspended the device"
	case e.Activity == "device.changed", e.Activity == "object.changed":
		fields := slices.DeleteFunc(slices.Sorted(maps.Keys(after)), func(f string) bool { return f == "id" || f == "lastUpdated" })
		detail = strings.Join(fields, ", ")
	}
	return withDetail(e.Actor+" "+phrase, detail)
}

// parseLink returns the parent and the child that an audit entry has linked or separated, if it names both.
func parseLink(e *access.Entry) (parent, child ids.Object, isLink bool) {
	path := strings.Split(strings.TrimPrefix(e.What, platform.ObjectsPath+"/"), "/") // parent, relation and perhaps child
	if linkSentences[e.Activity] == "" || len(path) < 2 {
		return 0, 0, false
	}
	var after struct{ ManagedObject struct{ ID string } }
	_ = json.Unmarshal(e.After, &after) // a removal has no object
	if len(path) > 2 {
		after.ManagedObject.ID = path[2]
	}
	parent, parentErr := ids.ParseObject(path[0])
	child, childErr := ids.ParseObject(after.ManagedObject.ID)
	return parent, child, parentErr == nil && childErr == nil
}
