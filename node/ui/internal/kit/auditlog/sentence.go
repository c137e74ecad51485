package auditlog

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
	"dormouse/node/ui/internal/kit/jsonvalue"
	"dormouse/node/ui/internal/kit/pageurl"
	"dormouse/node/ui/internal/kit/prose"
	"dormouse/node/ui/internal/kit/web"
)

// Record is an entry of the audit log as the API returns it.
type Record struct {
	Time                 time.Time
	Activity, Text, User string
	Source               struct{ ID string }
	Changes              []struct {
		Attribute               string
		PreviousValue, NewValue json.RawMessage
	}
}

// Line is an entry as a sentence of the form "Who Did What: Detail". The template
// "audit-sentence" renders it.
type Line struct {
	At                     time.Time
	Who, Did, What, Detail string
	Address                string // link to the subject, or "" if it has no page any more
	From                   string // source address and token of the request
}

// LoadLines reads the audit entries that match the API query, newest first, as sentences.
func LoadLines(v *web.Visit, all Vocabulary, query url.Values) ([]Line, error) {
	var list struct{ AuditRecords []Record }
	err := v.Get(platform.AuditPath, query, &list)
	return Sentences(v, all, list.AuditRecords), err
}

// Sentences turns audit entries into sentences that have names in place of IDs.
func Sentences(v *web.Visit, all Vocabulary, records []Record) (lines []Line) {
	names := newAuditNamer(v.Get)
	for i := range records {
		line := records[i].sentence(all, v.User.Tenant, names.object(records[i].Source.ID))
		names.addNames(&records[i], &line)
		lines = append(lines, line)
	}
	for _, w := range all {
		if w.AddNames != nil {
			w.AddNames(v, lines)
		}
	}
	return foldAuditLines(records, lines)
}

// rewordChild names both objects of an entry about a member of a group or another child.
func (r *Record) rewordChild(line *Line, parent *auditedObject) {
	if !strings.Contains(r.Text, "/child") { // the request has created the child, and the entry is about that
		line.Did = "created and added the member"
		return
	}
	var child auditedObject
	if json.Unmarshal([]byte(r.Value("managedObject")), &child) == nil && child.Name != "" {
		line.Did = "added " + prose.ClipForSentence(child.Name) + " to"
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
	"devices.exported": "exported the keys of all devices.", "child.added": "added a member to",
	"child.removed":       "removed a member from",
	"credentials.created": "added a key for", "credentials.changed": "replaced the key of",
	"credentials.removed": "removed the key of", "credentials.rotated": "rotated device keys.",
	"messages.recording": "changed the message recording setting of", "messages.exported": "exported the messages of",
	"alarms.changed": "changed several alarms.", "alarms.removed": "deleted alarms.", "events.removed": "deleted events.",
	"measurements.removed": "deleted measurements.", "operations.removed": "deleted operations.",
	"operation.changed": "cancelled the operation", "bulkOperation.created": "started the bulk operation",
	"user.relinked": "linked the identity provider's new address to the user",
	"user.password": "changed the password of", "node.kept": "cancelled draining the node",
	"node.removed":         "removed the node",
	"operations.cancelled": "cancelled the operations of several devices.",
	"problemAside.created": "dismissed the problem",
	"problemAside.changed": "dismissed the problem", "problemAside.removed": "restored the dismissed problem",
	"operationSweep.created": "turned the periodic check for stuck operations on or off.",
	"operationSweep.changed": "turned the periodic check for stuck operations on or off.",
	"format.finalized":       "finalized the cluster upgrade.", "settings.reloaded": "reloaded the settings of a node.",
	"postOperations.created": "set the commands that run after registration.",
	"postOperations.changed": "changed the commands that run after registration.",
	"retention rule.created": "added a retention rule.", "retention rule.changed": "changed a retention rule.",
	"retention rule.removed": "deleted a retention rule.",
	"firmware.cancelled":     "cancelled a firmware update.", "backup.restored": "restored a backup.",
	"backup.saved":          "saved a backup.",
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
func (r *Record) sentence(all Vocabulary, tenant string, o *auditedObject) Line {
	kind, verb, _ := strings.Cut(r.Activity, ".")
	// The text has the form "SUBJECT?QUERY from SOURCE", in which query and source are optional.
	subject, from := r.Text, ""
	if at := strings.LastIndex(r.Text, " from "); at >= 0 {
		subject, from = r.Text[:at], r.Text[at+len(" from "):]
	}
	subject, query, _ := strings.Cut(subject, "?")
	line := Line{
		At: r.Time, Who: strings.TrimPrefix(r.User, tenant+"/"), From: from, Did: r.phrase(all, kind, verb, o),
		Detail: cmp.Or(query, r.detail(all, kind, verb)),
	}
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
		line.What, line.Address = "a file", web.Root+web.ImportPrefix+url.PathEscape(line.What)
	case kind == "token":
		line.What = cmp.Or(r.Value("label"), r.Value("id"))
	case r.Source.ID != "" || kind == "device" || kind == "credentials":
		line.What = cmp.Or(r.Value("name"), o.Name, r.Value("endpointId"), r.Source.ID, line.What)
		if o.Endpoint != "" && verb != "removed" {
			line.Address = pageurl.Device(o.ID, "")
		}
	case all.pagePrefix(kind) != "" && verb != "removed":
		line.Address = web.Root + all.pagePrefix(kind) + url.PathEscape(line.What)
	}
	if kind == "child" {
		r.rewordChild(&line, o)
	}
	for _, w := range all {
		if reword := w.Reword[kind]; reword != nil {
			reword(r, verb, &line)
		}
	}
	if line.Detail == line.What {
		line.Detail = ""
	}
	return line
}

// phrase returns what the user did, such as "deleted the group". The default is "verb the noun".
func (r *Record) phrase(all Vocabulary, kind, verb string, o *auditedObject) string {
	switch {
	case all.phrase(r.Activity) != "":
		return all.phrase(r.Activity)
	case verb == "suspension" && r.Value("suspended") == "true":
		return "suspended the device"
	case verb == "suspension":
		return "resumed the suspended device"
	case kind == "token" && r.Value("session") == "true":
		return map[string]string{"created": "signed in.", "revoked": "signed out."}[verb]
	case kind == "object" && (o.Endpoint != "" || r.Value("c8y_IsDevice") != ""):
		kind = "device"
	case kind == "object" && (o.Group != nil || r.Value("c8y_IsDeviceGroup") != ""):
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
	if i := slices.IndexFunc(parts, func(p string) bool { return slices.Contains(namingSegments, p) }); i >= 0 &&
		i+1 < len(parts) {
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

// Value returns the new value of a changed field, or its old value if it has no new one.
func (r *Record) Value(name string) string {
	for _, c := range r.Changes {
		if c.Attribute == name {
			return cmp.Or(jsonvalue.Format(c.NewValue), jsonvalue.Format(c.PreviousValue))
		}
	}
	return ""
}

// NoisyFields lists members that change without a user's action. Sentences leave them out.
var NoisyFields = []string{
	"revision", "updated", "changed", "lastUpdated", "progress", "details", "c8y_Availability", "c8y_Connection",
	"c8y_LwM2MRegistration", "dormouse_Waiting",
}

// maxAuditChanges is how many changed fields a sentence names.
const maxAuditChanges = 4

// detail returns the end of the sentence: what changed, or a value that identifies the subject.
func (r *Record) detail(all Vocabulary, kind, verb string) string {
	switch {
	case verb == "changed":
		return r.differences()
	case kind == "bulkOperation":
		return prose.ClipForSentence((&platform.BulkOperation{
			Prototype: []byte(r.Value("operationPrototype")),
		}).Summary())
	}
	for _, w := range all {
		if describe := w.Details[kind]; describe != nil {
			return describe(r)
		}
	}
	return prose.ClipForSentence(cmp.Or(r.Value("lwm2mEndpoint"), r.Value("endpointId"), r.Value("roles"),
		r.Value("value")))
}

// differences lists the first changed fields with their old and new values.
func (r *Record) differences() string {
	var list []string
	for _, c := range r.Changes {
		before, after := prose.ClipForSentence(jsonvalue.Format(c.PreviousValue)),
			prose.ClipForSentence(jsonvalue.Format(c.NewValue))
		switch {
		case slices.Contains(NoisyFields, c.Attribute):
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

// IsLike reports whether the same user did the same, or added another member to the same group.
func (l *Line) IsLike(other *Line) bool {
	bothAdd := strings.HasPrefix(l.Did, "added ") && strings.HasPrefix(other.Did, "added ") && l.What != "" &&
		l.What == other.What
	return l.Who == other.Who && (l.Did == other.Did || bothAdd)
}
