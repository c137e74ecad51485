package ui

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"

	"dormouse/codec/platform"
)

// auditRecord is an entry of the audit log as the API returns it.
type auditRecord struct {
	Time                 time.Time
	Activity, Text, User string
	Source               struct{ ID string }
	Changes              []struct {
		Attribute               string
		PreviousValue, NewValue json.RawMessage
	}
}

// auditLine is an entry as a sentence of the form "Who Did What: Detail". The template
// "audit-sentence" renders it.
type auditLine struct {
	At                     time.Time
	Who, Did, What, Detail string
	Address                string // link to the subject, or "" if it has no page any more
	From                   string // source address and token of the request
}

// auditLines reads the audit entries that match the API query, newest first, as sentences.
func (v *visit) auditLines(query url.Values) ([]auditLine, error) {
	var list struct{ AuditRecords []auditRecord }
	err := v.get(platform.AuditPath, query, &list)
	return v.auditSentences(list.AuditRecords), err
}

// auditSentences turns audit entries into sentences that have names in place of IDs.
func (v *visit) auditSentences(records []auditRecord) (lines []auditLine) {
	names := newAuditNamer(v.get)
	for i := range records {
		line := records[i].sentence(v.user.Tenant, names.object(records[i].Source.ID))
		names.addNames(&records[i], &line)
		lines = append(lines, line)
	}
	return foldAuditLines(records, v.nameTrustedCAs(lines))
}

// rewordChild names both objects of an entry about a member of a group or another child.
func (r *auditRecord) rewordChild(line *auditLine, parent *auditedObject) {
	if !strings.Contains(r.Text, "/child") { // the request has created the child, and the entry is about that
		line.Did = "created and added the member"
		return
	}
	var child auditedObject
	if json.Unmarshal([]byte(r.value("managedObject")), &child) == nil && child.Name != "" {
		line.Did = "added " + clipForSentence(child.Name) + " to"
	}
	line.What = cmp.Or(parent.Name, "the object "+r.Source.ID)
}

// auditPhrases holds the wording of activities for which the default "verb the noun" reads badly. A
// phrase that ends with a full stop is complete: no name follows it.
var auditPhrases = map[string]string{
	"device.created": "registered the device", "device.invalidated": "ended the registration of",
	"device.released": "released the endpoint name of", "device.moved": "changed the tenant of the device",
	"devices.migrated": "migrated device records.",
	"devices.imported": "registered the devices listed in", "devices.removed": "deleted the devices listed in",
	"devices.exported": "exported the keys of all devices.", "child.added": "added a member to", "child.removed": "removed a member from",
	"credentials.created": "added a key for", "credentials.changed": "replaced the key of",
	"credentials.removed": "removed the key of", "credentials.rotated": "rotated device keys.",
	"messages.recording": "changed the message recording setting of", "messages.exported": "exported the messages of",
	"alarms.changed": "changed several alarms.", "alarms.removed": "deleted alarms.", "events.removed": "deleted events.",
	"measurements.removed": "deleted measurements.", "operations.removed": "deleted operations.",
	"operation.changed": "cancelled the operation", "bulkOperation.created": "started the bulk operation",
	"user.relinked": "linked the identity provider's new address to the user",
	"user.password": "changed the password of", "node.kept": "cancelled draining the node", "node.removed": "removed the node",
	"operations.cancelled": "cancelled the operations of several devices.", "problemAside.created": "dismissed the problem",
	"problemAside.changed": "dismissed the problem", "problemAside.removed": "restored the dismissed problem",
	"operationSweep.created": "turned the periodic check for stuck operations on or off.", "operationSweep.changed": "turned the periodic check for stuck operations on or off.",
	"format.finalized": "finalized the cluster upgrade.", "settings.reloaded": "reloaded the settings of a node.",
	"postOperations.created": "set the commands that run after registration.", "postOperations.changed": "changed the commands that run after registration.",
	"retention rule.created": "added a retention rule.", "retention rule.changed": "changed a retention rule.", "retention rule.removed": "deleted a retention rule.",
	"firmware.cancelled": "cancelled a firmware update.", "backup.restored": "restored a backup.", "backup.saved": "saved a backup.",
	"deviceDefault.created": "set the device default", "decoder.retried": "resent failed values to the decoder",
	"decoder.redecoded": "decoded stored payloads again with the decoder",
}

// auditNouns translates nouns of the API into those that pages use.
var auditNouns = map[string]string{"binary": "file", "deviceProtocol": "device type", "externalId": "external ID"}

// auditPages holds the URL prefix of the pages for each kind of subject.
var auditPages = map[string]string{
	"user": "people/users/", "tenant": "tenants/", "bulkOperation": "bulk/", "operation": "operations/",
	"decoder": "types/decoders/", "deviceDefault": "settings/defaults/",
}

// sentence turns an entry into a sentence, with a link to its subject if that still has a page.
func (r *auditRecord) sentence(tenant string, o *auditedObject) auditLine {
	kind, verb, _ := strings.Cut(r.Activity, ".")
	// The text has the form "SUBJECT?QUERY from SOURCE", in which query and source are optional.
	subject, from := r.Text, ""
	if at := strings.LastIndex(r.Text, " from "); at >= 0 {
		subject, from = r.Text[:at], r.Text[at+len(" from "):]
	}
	subject, query, _ := strings.Cut(subject, "?")
	line := auditLine{At: r.Time, Who: strings.TrimPrefix(r.User, tenant+"/"), From: from, Did: r.phrase(kind, verb, o), Detail: cmp.Or(query, r.detail(kind, verb))}
	if did, complete := strings.CutSuffix(line.Did, "."); complete {
		line.Did = did
		return line
	}
	line.What = subjectName(subject)
	if rest, isOfDevice := strings.CutPrefix(subject, platform.DevicesPath+"/"); isOfDevice && kind == "device" {
		line.What = deviceOfAction(rest)
	}
	switch {
	case kind == "devices":
		line.What, line.Address = "a file", Root+importPrefix+url.PathEscape(line.What)
	case kind == "token":
		line.What = cmp.Or(r.value("label"), r.value("id"))
	case r.Source.ID != "" || kind == "device" || kind == "credentials":
		line.What = cmp.Or(r.value("name"), o.Name, r.value("endpointId"), r.Source.ID, line.What)
		if o.Endpoint != "" && verb != "removed" {
			line.Address = deviceAddress(o.ID, "")
		}
	case auditPages[kind] != "" && verb != "removed":
		line.Address = Root + auditPages[kind] + url.PathEscape(line.What)
	}
	if kind == "child" {
		r.rewordChild(&line, o)
	}
	if kind == "subscription" {
		r.rewordSubscription(verb, &line)
	}
	if kind == "alarmRuleShelf" && verb != "removed" {
		r.rewordShelf(&line)
	}
	if kind == "alarmRuleFlood" {
		line.Detail = "" // its alarm names the cells
	}
	if kind == "campaign" {
		r.rewordCampaign(verb, &line)
	}
	if kind == "trustedCertificate" {
		r.rewordTrustedCA(verb, &line)
	}
	if line.Detail == line.What {
		line.Detail = ""
	}
	return line
}

// phrase returns what the user did, such as "deleted the group". The default is "verb the noun".
func (r *auditRecord) phrase(kind, verb string, o *auditedObject) string {
	switch {
	case auditPhrases[r.Activity] != "":
		return auditPhrases[r.Activity]
	case verb == "suspension" && r.value("suspended") == "true":
		return "suspended the device"
	case verb == "suspension":
		return "resumed the suspended device"
	case kind == "token" && r.value("session") == "true":
		return map[string]string{"created": "signed in.", "revoked": "signed out."}[verb]
	case kind == "object" && (o.Endpoint != "" || r.value("c8y_IsDevice") != ""):
		kind = "device"
	case kind == "object" && (o.Group != nil || r.value("c8y_IsDeviceGroup") != ""):
		kind = "group"
	}
	return strings.Replace(verb, "removed", "deleted", 1) + " the " + cmp.Or(auditNouns[kind], spacedWords(kind))
}

// spacedWords turns bulkOperation into bulk operation.
func spacedWords(name string) string {
	var b strings.Builder
	for _, r := range name {
		if unicode.IsUpper(r) {
			b.WriteByte(' ')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}

// namingSegments are the segments of a path that the name of the subject follows.
var namingSegments = []string{"nodes", "shards", "decoders", "subscriptions"}

// subjectName extracts the name from a subject such as user/ann or /cluster/nodes/n1/drain.
func subjectName(subject string) string {
	if kind, name, _ := strings.Cut(subject, "/"); kind != "" {
		return cmp.Or(name, kind)
	}
	parts := strings.Split(subject, "/")
	if i := slices.IndexFunc(parts, func(p string) bool { return slices.Contains(namingSegments, p) }); i >= 0 && i+1 < len(parts) {
		return parts[i+1]
	}
	return parts[len(parts)-1]
}

// deviceOfAction extracts the endpoint name or ID from the end of a path, such as meter-7/release.
func deviceOfAction(path string) string {
	if at := strings.LastIndexByte(path, '/'); at >= 0 {
		path = path[:at]
	}
	if name, err := url.PathUnescape(path); err == nil {
		return name
	}
	return path
}

// value returns the new value of a changed member, or its old value if it has no new one.
func (r *auditRecord) value(name string) string {
	for _, c := range r.Changes {
		if c.Attribute == name {
			return cmp.Or(auditValue(c.NewValue), auditValue(c.PreviousValue))
		}
	}
	return ""
}

// auditValue formats a JSON value: a string without quotes, and a list of strings with commas.
func auditValue(raw json.RawMessage) string {
	var list []string
	if len(raw) == 0 || json.Unmarshal(raw, &list) == nil {
		return strings.Join(list, ", ")
	}
	return unquoteJSON(raw)
}

// auditNoise lists members that change without a user's action. Sentences leave them out.
var auditNoise = []string{"revision", "updated", "changed", "lastUpdated", "progress", "details", "c8y_Availability", "c8y_Connection", "c8y_LwM2MRegistration", "dormouse_Waiting"}

// maxAuditChanges is how many changed members a sentence names.
const maxAuditChanges = 4

// detail returns the end of the sentence: what changed, or a value that identifies the subject.
func (r *auditRecord) detail(kind, verb string) string {
	switch {
	case verb == "changed":
		return r.differences()
	case kind == "bulkOperation":
		return clipForSentence((&platform.BulkOperation{Prototype: []byte(r.value("operationPrototype"))}).Summary())
	case kind == "retention rule":
		return optionLabel(retainedData, r.value("dataType")) + ", " + r.value("maximumAge") + " days"
	}
	return clipForSentence(cmp.Or(r.value("lwm2mEndpoint"), r.value("endpointId"), r.value("roles"), r.value("value")))
}

// differences lists the first changed members with their old and new values.
func (r *auditRecord) differences() string {
	var list []string
	for _, c := range r.Changes {
		before, after := clipForSentence(auditValue(c.PreviousValue)), clipForSentence(auditValue(c.NewValue))
		switch {
		case slices.Contains(auditNoise, c.Attribute):
		case c.Attribute == "passwordChanged":
			list = append(list, "a new password")
		case strings.HasPrefix(before, "{") && strings.HasPrefix(after, "{"):
			list = append(list, c.Attribute)
		default:
			list = append(list, c.Attribute+" from "+cmp.Or(before, "nothing")+" to "+cmp.Or(after, "nothing"))
		}
	}
	if more := len(list) - maxAuditChanges; more > 0 {
		list = append(list[:maxAuditChanges], fmt.Sprint("and ", more, " more"))
	}
	return strings.Join(list, "; ")
}

// clipForSentence shortens a text to 80 characters.
func clipForSentence(text string) string { return clipText(text, 80) }
