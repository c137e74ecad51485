package auditlog

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/client"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web/words"
)

// Audit entries refer to objects by ID, but the sentences on a page should show names. A name is taken from the entry
// itself, from the object's current state, or from other audit entries if the object has been deleted.

// objectLabel returns an object's name, or a description if it has no name. It returns "" if nothing is known.
func objectLabel(o *platform.ManagedObjectJSON) string {
	var software platform.VersionFragment
	_ = json.Unmarshal(o.Members[platform.SoftwarePackageType], &software) // most objects lack the fragment
	switch version := cmp.Or(o.Firmware.Version, software.Version); {
	case o.Name != "" || o.Endpoint != "":
		return deviceview.LabelOf(cmp.Or(o.Name, o.Endpoint), &o.Registration)
	case version != "":
		return "version " + version
	case o.Type != "":
		return "an unnamed " + words.TypeName(o.Type)
	case o.ID != "":
		return "an unnamed object"
	}
	return ""
}

// object returns what an entry itself says about the managed object that it created, changed or deleted.
func (r *Record) object() platform.ManagedObjectJSON {
	o := platform.ManagedObjectJSON{ID: r.Value("id"), Name: cmp.Or(r.Value("name"), r.Value("endpointId")), Type: r.Value("type")}
	_ = json.Unmarshal([]byte(r.Value("c8y_Firmware")), &o.Firmware) // most objects lack the fragment
	o.Members = platform.Members{platform.SoftwarePackageType: json.RawMessage(r.Value(platform.SoftwarePackageType))}
	return o
}

// nameResolver finds the names for the sentences of one page. It caches its results, so that it requests each managed
// object from the API only once.
type nameResolver struct {
	request func(path string, query url.Values, result any) error
	outage  error                                  // see get
	current map[string]*platform.ManagedObjectJSON // by ID
	former  map[string]string                      // the labels of deleted objects, by ID
}

func newNameResolver(get func(path string, query url.Values, result any) error) *nameResolver {
	return &nameResolver{request: get, current: map[string]*platform.ManagedObjectJSON{"": {}}, former: map[string]string{"": ""}}
}

// get reads from the API. After the cluster has once been unavailable, it makes no further requests, because each of
// them could wait for seconds for a shard that has no leader.
func (n *nameResolver) get(path string, query url.Values, result any) error {
	if n.outage != nil {
		return n.outage
	}
	err := n.request(path, query, result)
	if client.StatusCode(err) == http.StatusServiceUnavailable {
		n.outage = err
	}
	return err
}

// unlessOutage returns the description of something that was not found. After an outage, it may still exist, and the
// result is instead.
func (n *nameResolver) unlessOutage(description, instead string) string {
	if n.outage != nil {
		return instead
	}
	return description
}

// loadSources reads the managed objects that the entries are about, with few requests. An object that these requests do
// not return is looked up when it is needed.
func (n *nameResolver) loadSources(records []Record) {
	var sources []string
	for i := range records {
		_, err := ids.ParseObject(records[i].Source.ID)
		if err == nil {
			sources = append(sources, records[i].Source.ID)
		}
	}
	slices.Sort(sources)
	for some := range slices.Chunk(slices.Compact(sources), filter.MaxIDs) {
		var list platform.Page[*platform.ManagedObjectJSON]
		_ = n.get(platform.ObjectsPath, url.Values{
			"ids": {strings.Join(some, ",")}, "pageSize": {strconv.Itoa(len(some))},
			"withChildren": {"false"}, "withParents": {"true"},
		}, &list)
		for _, o := range list.Items {
			n.current[o.ID] = o
		}
	}
}

// object returns a managed object as it is now. The result is empty if the object cannot be read.
func (n *nameResolver) object(id string) *platform.ManagedObjectJSON {
	if n.current[id] == nil {
		n.current[id] = &platform.ManagedObjectJSON{}
		_ = n.get(platform.ObjectsPath+"/"+url.PathEscape(id), url.Values{
			"withChildren": {"false"}, "withParents": {"true"},
		}, n.current[id]) // this fails if the object has been deleted
	}
	return n.current[id]
}

// knownLabel returns the label of a managed object, even if the object has been deleted. It returns "" if no label can
// be found.
func (n *nameResolver) knownLabel(id string) string {
	if label := objectLabel(n.object(id)); label != "" {
		return label
	}
	if _, searched := n.former[id]; !searched {
		n.former[id] = n.formerLabel(id)
	}
	return n.former[id]
}

// formerLabel searches the newest audit entries about a deleted managed object for its label.
func (n *nameResolver) formerLabel(id string) (label string) {
	var list platform.Page[Record]
	// If the request fails, the label stays empty and the sentence uses a general description.
	_ = n.get(platform.AuditPath, url.Values{"source": {id}, "pageSize": {"5"}}, &list)
	for _, r := range list.Items {
		o := r.object()
		if o.Name != "" {
			return o.Name
		}
		if o.ID == id {
			label = cmp.Or(label, objectLabel(&o))
		}
	}
	return label
}

// label returns the label of a managed object, or a general description if no label can be found.
func (n *nameResolver) label(id string) string {
	label := n.knownLabel(id)
	return cmp.Or(label, n.unlessOutage("an unknown object", "the object "+id))
}

// objectID matches a number that may be the ID of a managed object. IDs are random 64-bit numbers, so they practically
// always have more digits than a timestamp or an IMEI.
var objectID = regexp.MustCompile(`\b[0-9]{16,20}\b`)

// replaceIDs replaces the IDs of known managed objects in a text by their labels.
func (n *nameResolver) replaceIDs(text string) string {
	return objectID.ReplaceAllStringFunc(text, func(id string) string {
		return cmp.Or(n.knownLabel(id), id)
	})
}

// addNames replaces the IDs in line, which is the sentence of the entry r, with names.
func (n *nameResolver) addNames(r *Record, line *Line) {
	path := r.Details.Subject
	switch kind, _, _ := strings.Cut(r.Activity, "."); {
	case line.What == "": // the sentence is complete without a subject
	case kind == "child":
		n.nameChildren(r, line)
	case kind == "operation":
		n.nameOperation(r, path, line)
	case kind == "alarm", kind == "event", kind == "eventFile", kind == "measurement":
		n.nameDeviceData(r, strings.TrimSuffix(path, "/binaries"), line)
	case kind == "campaign" && r.Value("name") == "":
		var campaign platform.Source
		_ = n.get(path, nil, &campaign) // if the campaign has been deleted, the line shows its number
		line.What = cmp.Or(campaign.Name, line.What)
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
func (n *nameResolver) sourceLabel(r *Record) string {
	if o := r.object(); o.ID == r.Source.ID {
		return objectLabel(&o)
	}
	return n.label(r.Source.ID)
}

// nameChildren names the parent and the children of an entry about a relation.
func (n *nameResolver) nameChildren(r *Record, line *Line) {
	if r.Details.Relation == "" { // the request has created the child, so the entry's source is the child
		line.What = n.sourceLabel(r)
		if r.Value("name") == "" {
			line.Did = "added"
			if parents := n.object(r.Source.ID).AdditionParents.References; len(parents) == 1 {
				line.Did, line.What = "added "+line.What+" to", n.label(parents[0].Object.ID)
			}
		}
		return
	}
	line.What = n.label(r.Source.ID)
	if child := r.Details.ChildID; child != "" {
		line.Did = "removed " + n.label(child) + " from"
		return
	}
	var children []platform.ReferenceTo[platform.ManagedObjectJSON]
	if json.Unmarshal([]byte(r.Value("references")), &children) != nil {
		children = make([]platform.ReferenceTo[platform.ManagedObjectJSON], 1)
		// The entry lacks this field if the request was too large to be recorded in full.
		_ = json.Unmarshal([]byte(r.Value("managedObject")), &children[0].Object)
	}
	var labels []string
	for _, c := range children {
		labels = append(labels, objectLabel(&c.Object))
	}
	if list := strings.Join(labels, ", "); list != "" {
		line.Did = "added " + list + " to"
	}
}

// nameOperation describes an operation by its command and its device.
func (n *nameResolver) nameOperation(r *Record, path string, line *Line) {
	var op platform.OperationJSON
	if n.get(path, nil, &op) != nil { // it has been deleted, so use the values in the entry
		op.DeviceID, op.Description = r.Value("deviceId"), r.Value("description")
		_ = json.Unmarshal([]byte(r.Value("c8y_Command")), &op.Command) // not every operation has a command
	}
	line.What = n.describeDeviceItem(cmp.Or(op.Description, op.Command.Text), op.DeviceID)
}

// nameDeviceData describes an alarm, an event or a measurement by its text or type, and by the device that is its
// source.
func (n *nameResolver) nameDeviceData(r *Record, path string, line *Line) {
	var data platform.EventJSON         // alarms and measurements have the same names for these fields
	if n.get(path, nil, &data) != nil { // it has been deleted, so use the values in the entry
		data.Text, data.Type = r.Value("text"), r.Value("type")
		_ = json.Unmarshal([]byte(r.Value("source")), &data.Source) // an entry about a change has no source field
	}
	line.What = n.describeDeviceItem(cmp.Or(data.Text, data.Type), data.Source.ID)
}

// describeDeviceItem describes an operation, alarm, event or measurement, as in “Leak” of meter-1. The argument device
// is the ID of its device. Either argument may be "".
func (n *nameResolver) describeDeviceItem(text, device string) string {
	var parts []string
	if text != "" {
		parts = append(parts, "“"+text+"”")
	}
	if device != "" {
		parts = append(parts, "of "+n.label(device))
	}
	return cmp.Or(strings.Join(parts, " "), n.unlessOutage("that has since been deleted", "that cannot be looked up at the moment"))
}
