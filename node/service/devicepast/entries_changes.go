package devicepast

import (
	"bytes"
	"cmp"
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
	"device.created":           "added the device",
	"device.changed":           "changed the device's configuration",
	"device.erased":            "erased the device's older data",
	"device.erasureFailed":     "got an error while erasing the device's older data",
	"device.invalidated":       "ended the device's registration",
	"device.moved":             "moved the device to another tenant",
	"device.released":          "released the device's endpoint name",
	"device.replacementUndone": "undid the replacement of the device",
	"device.removed":           "removed the device",
	"device.replaced":          "replaced the device",
	"device.suspension":        "resumed the device",
	"object.changed":           "changed the device's inventory entry",
	"credentials.created":      "gave the device a key",
	"credentials.changed":      "changed the device's key",
	"credentials.rotated":      "began a rotation of the device's key",
	"credentials.retired":      "retired the device's old key",
	"credentials.removed":      "removed the device's key",
	"desiredState.set":         "assigned a profile to the device",
	"desiredState.ended":       "ended the device's desired state",
	"firmware.cancelled":       "cancelled the device's firmware update",
	"externalId.created":       "gave the device an external ID",
	"messages.recording":       "switched the recording of the device's messages on or off",
	"messages.exported":        "exported the device's messages",
	"child.added":              "changed the device's parents or children",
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
		b.add(span{at, at}, changeEntry(e, b.Device, objectName))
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

// changeEntry names a change and the fields that it has affected. It never shows their values, which may be secret.
func changeEntry(e *access.Entry, device ids.Object, objectName func(ids.Object) string) platform.TimelineEntry {
	entry := platform.TimelineEntry{Kind: platform.TimelineChange, ID: e.ID.String(), User: e.Actor}
	parent, child, isLink := parseLink(e)
	if isLink {
		name := func(id ids.Object) string {
			if id == device {
				return "the device"
			}
			return objectName(id)
		}
		entry.Text = fmt.Sprintf(linkSentences[e.Activity], e.Actor, name(child), name(parent))
		return entry
	}
	var after map[string]json.RawMessage
	_ = json.Unmarshal(e.After, &after) // many entries have no object
	phrase := cmp.Or(changePhrases[e.Activity], "made the change "+e.Activity)
	switch {
	case strings.HasPrefix(e.Activity, "credentials."):
		entry.Topic = platform.TopicKey
	case e.Activity == "device.suspension" && string(after["suspended"]) == "true":
		phrase = "suspended the device"
		entry.Topic = platform.TopicSuspended
	case e.Activity == "device.suspension":
		entry.Topic = platform.TopicResumed
	case e.Activity == "device.changed" && after[platform.KeyChangedMember] != nil:
		delete(after, platform.KeyChangedMember)
		entry.Topic = platform.TopicKey
		entry.Fields = changedFields(after)
		phrase = changePhrases["credentials.changed"]
		if entry.Fields != "" {
			phrase += " and configuration"
		}
	case e.Activity == "device.changed", e.Activity == "object.changed":
		entry.Fields = changedFields(after)
	}
	statement := e.Actor + " " + phrase
	entry.Text = withDetail(statement, entry.Fields)
	if entry.Fields != "" {
		entry.Offset = len(statement + " (")
	}
	return entry
}

func changedFields(after map[string]json.RawMessage) string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(after)), func(f string) bool { return f == "id" || f == "lastUpdated" })
	return strings.Join(names, ", ")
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
