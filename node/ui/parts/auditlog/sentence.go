package auditlog

import (
	"cmp"
	"encoding/json"
	"net/url"
	"strings"
	"time"
	"unicode"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// Record is an entry of the audit log as the API returns it.
type Record platform.AuditRecord

// Line is an entry as a sentence of the form "Who Did What: Detail". The template
// "audit-sentence" renders it.
type Line struct {
	At                     time.Time
	Who, Did, What, Detail string
	Address                string   // link to the subject, or "" if it has no page any more
	From                   string   // source address and token of the request
	Changes                []Change // everything that the entry has stored
}

// maxDetailRunes limits the end of a sentence on a page.
const maxDetailRunes = 300

// Short returns the line as pages show it. The line itself is never shortened, so that exports have all of it.
func (l Line) Short() Line {
	l.Did = human.Clip(l.Did, words.MaxTextLength)
	l.What = human.Clip(l.What, words.MaxTextLength)
	l.Detail = human.Clip(l.Detail, maxDetailRunes)
	return l
}

// LoadLines reads the audit entries that match the API query, newest first, as sentences.
func LoadLines(v *web.Visit, all Vocabulary, query url.Values) ([]Line, error) {
	var list platform.Page[Record]
	err := v.Get(platform.AuditPath, query, &list)
	return Sentences(v, all, list.Items), err
}

// Sentences turns audit entries into sentences that have names in place of IDs.
func Sentences(v *web.Visit, all Vocabulary, records []Record) (lines []Line) {
	names := newNameResolver(v.Get)
	names.loadSources(records)
	for i := range records {
		line := records[i].sentence(all, v.User.Tenant, names.object(records[i].Source.ID))
		names.addNames(&records[i], &line)
		line.Changes = records[i].allChanges()
		lines = append(lines, line)
	}
	for _, w := range all {
		if w.AddNames != nil {
			w.AddNames(v, lines)
		}
	}
	return mergeRelatedLines(records, lines)
}

// rewordChild names both the parent and the child in the sentence of an entry about a relation, such as the membership
// in a group.
func (r *Record) rewordChild(line *Line, parent *platform.ManagedObjectJSON) {
	if r.Details.Relation == "" { // the request has created the child, so the entry is about the child
		line.Did = "created and added the member"
		return
	}
	var child platform.ManagedObjectJSON
	if json.Unmarshal([]byte(r.Value("managedObject")), &child) == nil && child.Name != "" {
		line.Did = "added " + child.Name + " to"
	}
	line.What = cmp.Or(parent.Name, "the object "+r.Source.ID)
}

// auditPhrases holds the wording of activities for which the default, "VERB the NOUN", reads badly. A phrase that ends
// with a full stop is a complete sentence, so the name of the subject is not appended.
var auditPhrases = map[string]string{
	"device.created": "added the device", "device.invalidated": "ended the registration of",
	"device.released": "released the endpoint name of", "device.moved": "changed the tenant of the device",
	"device.replacementUndone": "undid the replacement of", "device.erased": "erased the older data of",
	"device.erasureFailed":     "got an error while erasing the older data of",
	"devices.deletedByCascade": "deleted devices together with their group or gateway.",
	"devices.changeRequested":  "requested a change of many devices.",
	"devices.migrated":         "migrated device records.",
	"devices.imported":         "added the devices listed in", "devices.removed": "deleted the devices listed in",
	"devices.exported": "exported the keys of all devices.", "child.added": "added a member to",
	"child.removed":       "removed a member from",
	"credentials.created": "added a key for", "credentials.changed": "replaced the key of",
	"credentials.removed": "removed the key of", "credentials.rotated": "rotated device keys.",
	"credentials.retired": "retired older device keys.",
	"credentials.allowed": "changed which devices may bootstrap without encryption.",
	"messages.recording":  "changed the message recording setting of", "messages.exported": "exported the messages of",
	"alarms.changed": "changed several alarms.", "alarms.removed": "deleted alarms.",
	"measurementImport.started": "started an import of readings.", "measurements.imported": "imported readings.",
	"events.removed":       "deleted events.",
	"measurements.removed": "deleted measurements.", "operations.removed": "deleted operations.",
	"operation.changed": "cancelled the operation", "bulkOperation.created": "started the bulk operation",
	"user.secondFactorEnrolled": "set up a second factor.", "user.secondFactorRemoved": "removed the second factor of",
	"user.recoveryCodeUsed": "used a recovery code.", "loginPolicy.changed": "changed the login policy.",
	"login.failed": "counted failed logins of", "login.locked": "blocked further logins of",
	"user.relinked": "linked the identity provider's new address to the user",
	"user.password": "changed the password of", "node.kept": "cancelled draining the node",
	"node.removed":         "removed the node",
	"operations.cancelled": "cancelled the operations of several devices.",
	"problemAside.created": "dismissed the problem",
	"problemAside.changed": "dismissed the problem", "problemAside.removed": "restored the dismissed problem",
	"operationSweep.created": "turned the periodic check for stuck operations on or off.",
	"operationSweep.changed": "turned the periodic check for stuck operations on or off.",
	"scrub.started":          "started a scrub of all stored data.",
	"replica.discarded":      "discarded a replica that differed from the others.",
	"data.salvaged":          "salvaged the data of a damaged node.",
	"clock.confirmed":        "confirmed the clock of a node.",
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

// sentence turns an entry into a sentence, with a link to the entry's subject if the subject still has a page. The
// argument o is the current state of the managed object that the entry is about, and is empty if there is none.
func (r *Record) sentence(all Vocabulary, tenant string, o *platform.ManagedObjectJSON) Line {
	kind, verb, _ := strings.Cut(r.Activity, ".")
	line := Line{
		At: r.Time.Time, Who: strings.TrimPrefix(r.User, tenant+"/"), From: r.origin(), Did: r.phrase(all, kind, verb, o),
		Detail: cmp.Or(r.Details.Query, r.detail(all, kind, verb)),
	}
	if did, complete := strings.CutSuffix(line.Did, "."); complete {
		line.Did = did
		return line
	}
	line.What = r.Details.Name
	switch {
	case kind == "devices":
		line.What, line.Address = "a file", web.Root+web.ImportPrefix+url.PathEscape(line.What)
	case kind == "token":
		line.What = cmp.Or(r.Value("label"), r.Value("id"))
	case r.Source.ID != "" || kind == "device" || kind == "credentials":
		line.What = cmp.Or(r.Value("name"), o.Name, r.Value("endpointId"), r.Source.ID, line.What)
		if line.What != r.Source.ID { // addNames replaces an ID
			line.What = deviceview.LabelOf(line.What, &o.Registration)
		}
		if o.Endpoint != "" && verb != "removed" {
			line.Address = web.DeviceURL(o.ID, "")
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

// origin returns the source address of the entry's request, followed by the token if the request used one.
func (r *Record) origin() string {
	if strings.HasPrefix(r.Activity, "login.") { // the entry sums up several requests
		return r.failureSources()
	}
	if r.Details.Address != "" && r.Details.TokenID != "" {
		return r.Details.Address + " by token " + r.Details.TokenID
	}
	return r.Details.Address
}

// phrase returns what the user did, such as "deleted the group". The default is "verb the noun".
func (r *Record) phrase(all Vocabulary, kind, verb string, o *platform.ManagedObjectJSON) string {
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
	case kind == "object" && (o.Members["c8y_IsDeviceGroup"] != nil || r.Value("c8y_IsDeviceGroup") != ""):
		kind = "group"
	}
	return strings.Replace(verb, "removed", "deleted", 1) + " the " + cmp.Or(auditNouns[kind], splitCamelCase(kind))
}

// splitCamelCase turns a name such as "bulkOperation" into "bulk operation".
func splitCamelCase(name string) string {
	var b strings.Builder
	for _, r := range name {
		if unicode.IsUpper(r) {
			b.WriteByte(' ')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}

// Value returns the new value of a changed field as text, or the old value if the field has no new value. It returns ""
// if the entry does not list the field.
func (r *Record) Value(name string) string {
	for _, c := range r.Changes {
		if c.Attribute == name {
			return cmp.Or(words.FormatJSON(c.After), words.FormatJSON(c.Before))
		}
	}
	return ""
}

// NoisyFields lists the JSON fields that change without a user's action. Sentences do not mention changes of these
// fields.
var NoisyFields = []string{
	"revision", "updated", "changed", "lastUpdated", "progress", "details", "c8y_Availability", "c8y_Connection",
	"c8y_LwM2MRegistration", "dormouse_Waiting",
}

// detail returns the end of the sentence: what changed, or a value that identifies the subject.
func (r *Record) detail(all Vocabulary, kind, verb string) string {
	switch {
	case verb == "changed":
		return r.describeChanges()
	case kind == "login":
		return r.describeFailures()
	case kind == "bulkOperation":
		return (&platform.BulkOperation{
			Prototype: []byte(r.Value("operationPrototype")),
		}).Summary()
	}
	for _, w := range all {
		if describe := w.Details[kind]; describe != nil {
			return describe(r)
		}
	}
	return cmp.Or(r.Value("lwm2mEndpoint"), r.Value("endpointId"), r.Value("roles"),
		r.Value("value"))
}

// IsLike reports whether two lines are similar enough to be shown as one. This is the case if the same user performed
// the same action in both, or added members to the same group.
func (l *Line) IsLike(other *Line) bool {
	bothAdd := strings.HasPrefix(l.Did, "added ") && strings.HasPrefix(other.Did, "added ") && l.What != "" &&
		l.What == other.What
	return l.Who == other.Who && (l.Did == other.Did || bothAdd)
}

// KeepLinksIn changes the links of lines that are about another tenant than the user's own. Only users have pages
// there, and any other link would lead to a record of the wrong tenant.
func KeepLinksIn(tenant string, lines []Line) {
	for i, line := range lines {
		name, isUser := strings.CutPrefix(line.Address, web.Root+auditPages["user"])
		lines[i].Address = ""
		if isUser {
			lines[i].Address = web.TenantURL(tenant) + "/users/" + name
		}
	}
}
