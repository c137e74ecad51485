package configfiles

import (
	"cmp"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/service/dataout/mail"
	"dormouse/node/view/groupedit"
)

// In a file, the ID of a group is written as its path with a leading slash, and the ID of a device as its endpoint
// name. An ID for which there is no name gets the following prefix.
const unnamedPrefix = "id:"

type direction bool

const toIDs, toNames direction = true, false

// fieldText is a text that occurs in a field of an item.
type fieldText struct{ field, text string }

// references lists what an item refers to.
type references struct {
	filters []fieldText  // search filters, with IDs
	groups  []ids.Object // groups that it refers to by their IDs
	unnamed []fieldText  // IDs that are in its file as such
	literal []string     // paths that the server has stored in the notation of files, which it does not understand
}

// translator converts between the IDs of one server and names. It keeps the first error.
type translator struct {
	references
	s      *session
	to     direction
	stored *item // the server's version of the item that is being compared, or nil
	// typed has the file's spelling of each filter that spellAsStored has replaced.
	typed map[fieldText]string
	err   error
}

// translate rewrites the references in an item's body.
func (s *session) translate(k *kind, body object, to direction) (references, error) {
	return (&translator{s: s, to: to}).translate(k, body)
}

func (t *translator) translate(k *kind, body object) (references, error) {
	if k.references != nil {
		k.references(body, t)
	}
	return t.references, t.err
}

// convert translates one reference to a group or a device.
func (t *translator) convert(field, text string) string {
	if t.to == toNames {
		return t.findName(field, text)
	}
	if id, isID := strings.CutPrefix(text, unnamedPrefix); isID {
		t.unnamed = append(t.unnamed, fieldText{field, id})
		return id
	}
	isPath := strings.HasPrefix(text, "/")
	if group := t.s.groups.find(splitPath(text)); isPath && group != 0 {
		t.groups = append(t.groups, group)
		return group.String()
	}
	var found platform.ExternalIDJSON
	err := t.s.get(platform.ExternalIDAddress(platform.Serial, text), &found)
	if statusOf(err) == http.StatusNotFound {
		err = invalid(field, "the server has no device with the endpoint name %q; add the device first", text)
		if isPath {
			err = invalid(field, "the group %s is neither in the folder nor on the server", text)
		}
	}
	t.err = cmp.Or(t.err, err)
	return found.Object.ID
}

func (t *translator) findName(field, text string) string {
	id, _ := ids.ParseObject(text) // no object has the ID 0
	if path, isGroup := t.s.groups.paths[id]; isGroup {
		t.groups = append(t.groups, id)
		return "/" + path
	}
	var device object
	if err := t.s.get(objectPath(id)+"?withChildren=false", &device); statusOf(err) != http.StatusNotFound {
		t.err = cmp.Or(t.err, err)
	}
	if name := textOf(device["lwm2mEndpoint"]); name != "" {
		return name
	}
	t.unnamed = append(t.unnamed, fieldText{field, text})
	return unnamedPrefix + text
}

func objectPath(id ids.Object) string { return platform.ObjectsPath + "/" + id.String() }

// convertFilter translates the groups that a search filter selects by their IDs.
func (t *translator) convertFilter(field, text string) string {
	if t.to == toNames {
		text = cmp.Or(t.typed[fieldText{field, text}], text)
	}
	converted := search.EditGroups(text, func(values []search.Value) []search.Value {
		for i, v := range values {
			path, hasPath := t.s.groups.paths[v.GroupID()]
			switch {
			case hasPath && t.to == toNames:
				values[i] = search.Value{Text: "/" + path}
			case v.GroupID() != 0:
				t.unnamed = append(t.unnamed, fieldText{field, v.GroupID().String()})
			case t.to == toIDs && !v.Open && strings.HasPrefix(v.Text, "/"):
				id, _ := ids.ParseObject(t.convert(field, v.Text)) // convert has recorded any error
				values[i] = search.GroupByID(id)
			case !v.Open && strings.HasPrefix(v.Text, "/") && t.s.groups.find(splitPath(v.Text)) != 0:
				t.literal = append(t.literal, v.Text)
			}
		}
		return values
	})
	if t.to == toIDs {
		converted = t.spellAsStored(field, converted)
		text = converted
	}
	t.filters = append(t.filters, fieldText{field, text})
	return converted
}

// checkReferences validates the references of an item that will be saved.
func (s *session) checkReferences(it *item) error {
	if len(it.refs.unnamed) > 0 {
		id := it.refs.unnamed[0]
		return invalid(id.field, "the ID %s means something else on each server; use a name instead, as in "+
			"group:/North/Harbour or deviceId eq 'name:meter-1'", id.text)
	}
	for _, f := range it.refs.filters {
		for _, v := range s.groups.tree.Unmatched(new(search.Selection{Text: f.text}.Search())) {
			err := groupedit.RejectDynamic(s.ctx, s.Client, v.Text)
			if err != nil {
				return invalid(f.field, "%v", s.explain(err))
			}
		}
		search, resolved, err := s.resolve(f.text, search.Watch)
		if err != nil {
			return invalid(f.field, "%v", err)
		}
		for _, v := range search.GroupValues() {
			if len(resolved[v.Name()]) == 0 && !v.Open {
				s.notef("%s names the group %q, which does not exist.", s.pathOf(it.file), v.Text)
			}
		}
	}
	return nil
}

// resolve finds the groups of a filter as the server will when it stores the filter for a use with the given mode.
func (s *session) resolve(filter string, mode search.Mode) (parsed search.Search, resolved search.Groups, err error) {
	parsed, err = search.ParseStrict(filter)
	if err == nil {
		_, err = s.groups.tree.Bind(search.Selection{Text: filter, Mode: mode}, nil)
	}
	return parsed, s.groups.tree.Selected(&parsed), err
}

func translateRule(body object, t *translator) {
	if filter := textOf(body["filter"]); filter != "" && filter != platform.AllDevices {
		body["filter"] = t.convertFilter("filter", filter)
	}
}

func translateMappings(body object, t *translator) {
	for field, action := range decoderActions(body) {
		if filter := textOf(action["filter"]); filter != "" {
			action["filter"] = t.convertFilter(field+".filter", filter)
		}
	}
}

func translateSource(body object, t *translator) {
	if source := textOf(body["source"]); source != "" && source != "*" {
		body["source"] = t.convert("source", source)
	}
}

// translateQuery translates the parameters of a report. The other parameters keep their spelling.
func translateQuery(body object, t *translator) {
	query, isText := body["query"].(string)
	if !isText {
		return
	}
	pairs := strings.Split(strings.TrimPrefix(strings.TrimSpace(query), "?"), "&")
	for i, pair := range pairs {
		name, escaped, _ := strings.Cut(pair, "=")
		value, _ := url.QueryUnescape(escaped) // the server rejects an invalid escape
		converted := value
		trimmed := strings.TrimSpace(value)
		switch isGroup := name == "group" || name == "parent"; {
		case trimmed == "":
		case name == "q":
			converted = t.convertFilter("query", value)
		case isGroup && t.to == toIDs && !strings.HasPrefix(trimmed, unnamedPrefix):
			converted = t.convert("query", "/"+strings.TrimPrefix(trimmed, "/"))
		case isGroup || name == "source":
			converted = t.convert("query", trimmed)
		}
		if converted != value {
			pairs[i] = name + "=" + mail.EscapeValue(converted)
		}
	}
	body["query"] = strings.Join(pairs, "&")
}

// idComparison matches a comparison with an ID or a name in a subscription's filter. It also matches all other
// texts, so that their contents are skipped.
var idComparison = regexp.MustCompile(`((?:^|[\s\pZ(=])(?:deviceId|source\.id|dormouse_Relation\.parentId)[\s\pZ]+(?i:eq|ne)[\s\pZ]*)` +
	`(?:(\d+)[lL]?\b|'(\d+)'|'name:((?:[^']|'')+)')|'(?:[^'\\]|\\.)*'`)

func translateCondition(body object, t *translator) {
	if selection := textOf(body["selection"]); selection != "" {
		body["selection"] = t.convertFilter("selection", selection)
	}
	filter, isText := body["filter"].(string)
	if !isText {
		return
	}
	body["filter"] = idComparison.ReplaceAllStringFunc(filter, func(match string) string {
		parts := idComparison.FindStringSubmatch(match)
		start := parts[1]
		id := parts[2] + parts[3]
		name := parts[4]
		switch {
		case name != "" && t.to == toIDs:
			return start + "'" + t.convert("filter", strings.ReplaceAll(name, "''", "'")) + "'"
		case id != "" && t.to == toIDs:
			t.unnamed = append(t.unnamed, fieldText{"filter", id})
		case id != "":
			name = t.findName("filter", id)
			if name != unnamedPrefix+id {
				return start + "'name:" + strings.ReplaceAll(name, "'", "''") + "'"
			}
		}
		return match
	})
}
