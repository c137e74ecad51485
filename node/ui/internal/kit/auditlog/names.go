package auditlog

import (
	"cmp"
	"encoding/json"
	"net/url"
	"regexp"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/ui/internal/kit/prose"
)

// Audit entries refer to things by ID, and sentences name them. The name comes from the entry, from
// the thing as it is now, or from older entries about it.

// auditedObject is a managed object that an audit entry refers to.
type auditedObject struct {
	ID, Name, Type  string
	Endpoint        string                   `json:"lwm2mEndpoint"`
	Group           json.RawMessage          `json:"c8y_IsDeviceGroup"`
	Firmware        struct{ Version string } `json:"c8y_Firmware"`
	Software        struct{ Version string } `json:"c8y_Software"`
	AdditionParents struct{ References []objectReference }
}

type objectReference struct{ ManagedObject auditedObject }

// label returns the object's name, or else a description of it. It is "" if nothing is known.
func (o *auditedObject) label() string {
	switch version := cmp.Or(o.Firmware.Version, o.Software.Version); {
	case o.Name != "" || o.Endpoint != "":
		return cmp.Or(o.Name, o.Endpoint)
	case version != "":
		return "version " + version
	case o.Type != "":
		return "an unnamed " + o.Type
	case o.ID != "":
		return "an unnamed object"
	}
	return ""
}

// object returns what an entry itself says about the managed object that it created, changed or deleted.
func (r *Record) object() auditedObject {
	o := auditedObject{ID: r.Value("id"), Name: cmp.Or(r.Value("name"), r.Value("endpointId")), Type: r.Value("type")}
	_ = json.Unmarshal([]byte(r.Value("c8y_Firmware")), &o.Firmware) // most objects have neither
	_ = json.Unmarshal([]byte(r.Value("c8y_Software")), &o.Software)
	return o
}

// auditNamer finds the names for the sentences of one page. It asks the API once about each managed object.
type auditNamer struct {
	get     func(path string, query url.Values, result any) error
	current map[string]*auditedObject // by ID
	former  map[string]string         // the labels of deleted objects, by ID
}

func newAuditNamer(get func(path string, query url.Values, result any) error) *auditNamer {
	return &auditNamer{get: get, current: map[string]*auditedObject{"": {}}, former: map[string]string{"": ""}}
}

// object returns a managed object as it is now. The result is empty if the object cannot be read.
func (n *auditNamer) object(id string) *auditedObject {
	if n.current[id] == nil {
		n.current[id] = &auditedObject{}
		_ = n.get(platform.ObjectsPath+"/"+url.PathEscape(id), url.Values{
			"withChildren": {"false"}, "withParents": {"true"},
		}, n.current[id]) // it may be deleted
	}
	return n.current[id]
}

// knownLabel returns the label of a managed object, also of a deleted one, or "".
func (n *auditNamer) knownLabel(id string) string {
	if label := n.object(id).label(); label != "" {
		return label
	}
	if _, searched := n.former[id]; !searched {
		n.former[id] = n.formerLabel(id)
	}
	return n.former[id]
}

// formerLabel searches the newest audit entries about a deleted managed object for its label.
func (n *auditNamer) formerLabel(id string) (label string) {
	var list struct{ AuditRecords []Record }
	_ = n.get(platform.AuditPath, url.Values{"source": {id}, "pageSize": {"5"}}, &list) // the sentence can do without it
	for _, r := range list.AuditRecords {
		o := r.object()
		if o.Name != "" {
			return o.Name
		}
		if o.ID == id {
			label = cmp.Or(label, o.label())
		}
	}
	return label
}

// label is knownLabel with a description of last resort.
func (n *auditNamer) label(id string) string {
	return prose.ClipForSentence(cmp.Or(n.knownLabel(id), "an unknown object"))
}

// objectID matches what may be the ID of a managed object. IDs are random 64-bit numbers, so they
// are practically never as short as a time stamp or an IMEI.
var objectID = regexp.MustCompile(`\b[0-9]{16,20}\b`)

// replaceIDs replaces the IDs of known managed objects in a text by their labels.
func (n *auditNamer) replaceIDs(text string) string {
	return objectID.ReplaceAllStringFunc(text, func(id string) string {
		return prose.ClipForSentence(cmp.Or(n.knownLabel(id), id))
	})
}

// addNames replaces the IDs in the sentence of an entry.
func (n *auditNamer) addNames(r *Record, line *Line) {
	path, _, _ := strings.Cut(r.Text, " from ")
	switch kind, _, _ := strings.Cut(r.Activity, "."); {
	case line.What == "": // the sentence is complete without a subject
	case kind == "child":
		n.nameChildren(r, path, line)
	case kind == "operation":
		n.nameOperation(r, path, line)
	case kind == "alarm", kind == "event", kind == "eventFile", kind == "measurement":
		n.nameData(r, strings.TrimSuffix(path, "/binaries"), line)
	case kind == "campaign" && r.Value("name") == "":
		var campaign struct{ Name string }
		_ = n.get(path, nil, &campaign) // a deleted campaign keeps its number
		line.What = cmp.Or(prose.ClipForSentence(campaign.Name), line.What)
	case kind == "problemAside", kind == "device" && r.Source.ID == "":
		line.What = n.replaceIDs(line.What)
	case strings.HasPrefix(kind, "notification"):
		line.What = cmp.Or(r.Value("subscriber"), r.Value("subscription"), line.What)
	case kind == "token" && r.Value("label") == "":
		line.What = "without a label"
	case line.What == r.Source.ID:
		line.What = n.sourceLabel(r)
		if kind == "object" { // "deleted version 2" needs no noun
			line.Did = strings.TrimSuffix(line.Did, " the object")
		}
	}
	line.Detail = n.replaceIDs(line.Detail)
	if line.Detail == line.What {
		line.Detail = ""
	}
}

// sourceLabel returns the label of the managed object that an entry is about.
func (n *auditNamer) sourceLabel(r *Record) string {
	if o := r.object(); o.ID == r.Source.ID {
		return prose.ClipForSentence(o.label())
	}
	return n.label(r.Source.ID)
}

// nameChildren names the parent and the children of an entry about a relation.
func (n *auditNamer) nameChildren(r *Record, path string, line *Line) {
	// The path is that of a new child, or it continues with the relation and perhaps the child's ID.
	_, relation, isRelation := strings.Cut(path, "/child")
	if !isRelation {
		line.What = n.sourceLabel(r)
		if r.Value("name") == "" {
			line.Did = "added"
			if parents := n.object(r.Source.ID).AdditionParents.References; len(parents) == 1 {
				line.Did, line.What = "added "+line.What+" to", n.label(parents[0].ManagedObject.ID)
			}
		}
		return
	}
	line.What = n.label(r.Source.ID)
	if _, child, found := strings.Cut(relation, "/"); found {
		line.Did = "removed " + n.label(child) + " from"
		return
	}
	var children []objectReference
	if json.Unmarshal([]byte(r.Value("references")), &children) != nil {
		children = make([]objectReference, 1)
		_ = json.Unmarshal([]byte(r.Value("managedObject")), &children[0].ManagedObject) // a large entry lacks it
	}
	var labels []string
	for _, c := range children {
		labels = append(labels, c.ManagedObject.label())
	}
	if list := strings.Join(labels, ", "); list != "" {
		line.Did = "added " + prose.ClipForSentence(list) + " to"
	}
}

// nameOperation describes an operation by its command and its device.
func (n *auditNamer) nameOperation(r *Record, path string, line *Line) {
	var op struct {
		DeviceID, Description string
		Command               struct{ Text string } `json:"c8y_Command"`
	}
	if n.get(path, nil, &op) != nil { // it is deleted
		op.DeviceID, op.Description = r.Value("deviceId"), r.Value("description")
		_ = json.Unmarshal([]byte(r.Value("c8y_Command")), &op.Command) // not every operation has a command
	}
	line.What = n.describeOwned(cmp.Or(op.Description, op.Command.Text), op.DeviceID)
}

// nameData describes an alarm, an event or a measurement by its text or type, and by its source.
func (n *auditNamer) nameData(r *Record, path string, line *Line) {
	var data struct {
		Text, Type string
		Source     struct{ ID string }
	}
	if n.get(path, nil, &data) != nil { // it is deleted
		data.Text, data.Type = r.Value("text"), r.Value("type")
		_ = json.Unmarshal([]byte(r.Value("source")), &data.Source) // the entry of a change lacks it
	}
	line.What = n.describeOwned(cmp.Or(data.Text, data.Type), data.Source.ID)
}

// describeOwned describes something that belongs to a device. The text or the device's ID may be "".
func (n *auditNamer) describeOwned(text, device string) string {
	var parts []string
	if text != "" {
		parts = append(parts, "“"+prose.ClipForSentence(text)+"”")
	}
	if device != "" {
		parts = append(parts, "of "+n.label(device))
	}
	return cmp.Or(strings.Join(parts, " "), "that has since been deleted")
}
