package configfiles

import (
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
)

// fromRegistry is the value of the field "definition" that selects an object of the built-in OMA registry.
const fromRegistry = "registry"

// parseDefinition converts a device type back to its definition. The server shows only valid values.
func parseDefinition(t *devicetype.ProtocolJSON, key devicetype.Key) *model.Object {
	o := &model.Object{
		ID: key.Object, Version: key.Version, Name: t.Name, URN: t.URN, Description: t.Description,
		Multiple: t.Multiple, Mandatory: t.Mandatory,
	}
	o.LwM2MVersion, _ = lwm2m.ParseVersion(t.LwM2MVersion)
	for _, r := range t.Resources {
		operations, _ := model.ParseOperations(r.Operations)
		dataType, _ := lwm2m.ParseKind(r.Type)
		o.Resources = append(o.Resources, model.Resource{
			ID: r.ID, Name: r.Name, Operations: operations, Multiple: r.Multiple, Mandatory: r.Mandatory,
			Type: dataType, Range: r.Range, Units: r.Units, Description: r.Description,
		})
	}
	return o
}

func formatDefinitions(objects ...*model.Object) string { return string(model.AppendDDF(nil, objects)) }

// readDefinitions returns the canonical text of a definition file.
func readDefinitions(data []byte) (string, []model.Note, error) {
	read, err := model.ReadDDF(data)
	return formatDefinitions(read.Objects...), read.Remarks, err
}

func keyOf(body object) (key devicetype.Key, err error) {
	id, err := strconv.ParseUint(fmt.Sprint(body["objectId"]), 10, 16)
	if err != nil {
		return key, invalid("objectId", "must be a number from 0 to 65535")
	}
	version, err := lwm2m.ParseVersion(textOf(body["version"]))
	if err != nil {
		return key, invalid("version", "must be the version of the object, such as 1.0")
	}
	return devicetype.Key{Object: uint16(id), Version: version}, nil
}

func identifyType(body object) (string, error) {
	key, err := keyOf(body)
	return key.String(), err
}

// typePath returns the API path of a device type.
func typePath(body object) string {
	return fmt.Sprintf("%s/%v?version=%v", api.ProtocolsPath, body["objectId"], body["version"])
}

// newTypeBody returns the canonical body of a device type. The argument own is nil unless the tenant defines it.
func newTypeBody(key devicetype.Key, own *model.Object, mappings object) object {
	body := object{"objectId": key.Object, "version": key.Version.String()}
	if own != nil {
		body["definition"] = formatDefinitions(own)
	}
	if len(mappings) > 0 {
		body["mappings"] = mappings
	}
	return toObject(body)
}

// loadTypes returns the types for which the tenant has a definition or mappings of its own.
func loadTypes(s *session, k *kind) (bodies []object, err error) {
	summaries, err := s.list(k.path, k.list, nil)
	shown := map[devicetype.Key]*devicetype.ProtocolJSON{}
	for _, summary := range summaries {
		key, _ := keyOf(summary) // the server shows only valid values
		t := new(devicetype.ProtocolJSON)
		if err := s.get(typePath(summary), t); err != nil {
			return nil, err
		}
		shown[key] = t
		if t.Origin == devicetype.BuiltIn.String() {
			s.builtIn[key] = parseDefinition(t, key)
		} else {
			s.definitions[key] = parseDefinition(t, key)
		}
	}
	for key, t := range shown {
		mappings := object{}
		for _, r := range t.Resources {
			// A mapping also applies to other versions. It belongs to the file of its own version, if that shows it.
			version, _ := lwm2m.ParseVersion(r.MappingVersion)
			home := s.definitionOf(devicetype.Key{Object: key.Object, Version: version})
			if r.MappingOrigin == devicetype.Own.String() && (version == key.Version || home == nil || home.Resource(r.ID) == nil) {
				mappings[fmt.Sprint(r.ID)] = r.Mapping
			}
		}
		if t.Origin == devicetype.Own.String() {
			bodies = append(bodies, newTypeBody(key, s.definitions[key], mappings))
		} else if len(mappings) > 0 {
			bodies = append(bodies, newTypeBody(key, nil, mappings))
		}
	}
	return bodies, err
}

func (s *session) definitionOf(key devicetype.Key) *model.Object {
	return cmp.Or(s.definitions[key], s.builtIn[key])
}

// typeSet returns the definitions that will be in effect. It must not be called before all types are planned.
func (s *session) typeSet() *devicetype.Set {
	if s.types == nil {
		s.types = devicetype.NewSet(&devicetype.Uploads{Objects: slices.Collect(maps.Values(s.definitions))}, nil)
	}
	return s.types
}

// selectDefinition returns the object that the field "definition" provides, or nil if the field is absent.
func selectDefinition(definition any, key devicetype.Key) (*model.Object, error) {
	if definition == nil {
		return nil, nil
	}
	offered := model.Core().Versions(key.Object)
	if definition != fromRegistry {
		read, err := model.ReadDDF([]byte(textOf(definition)))
		if err != nil {
			return nil, invalid("definition", "must be the name of an XML file, or %s", fromRegistry)
		}
		offered = read.Objects
	}
	var others []string
	for _, o := range offered {
		if devicetype.KeyOf(o) == key {
			return o, nil
		}
		others = append(others, devicetype.KeyOf(o).String())
	}
	return nil, invalid("definition", "does not have version %s of object %d; it has %.200s", key.Version, key.Object,
		cmp.Or(strings.Join(others, ", "), "no version of that object"))
}

func prepareType(s *session, wanted, stored *item) error {
	key, _ := keyOf(wanted.body) // identifyType has validated the key
	own, err := selectDefinition(wanted.body["definition"], key)
	switch old := s.definitionOf(key); {
	case err != nil:
		return err
	case own != nil:
		old = cmp.Or(old, model.Core().Object(key.Object, key.Version))
		if old != nil && !strings.EqualFold(old.Name, own.Name) {
			s.notef("%s redefines object %d, which is called %q on the server, as %q.", s.pathOf(wanted.file), key.Object, old.Name, own.Name)
		}
		s.definitions[key] = own
	case old == nil || stored.get("definition") != nil:
		return invalid("definition", "is required, because this version of the object is neither built in nor inherited; "+
			"specify an XML file, or %s for a standard object", fromRegistry)
	}
	setDefault(wanted.body, "mappings", object{})
	mappings, err := devicetype.ParseMappings(encode(wanted.body["mappings"]), s.definitionOf(key))
	if err != nil {
		return err
	}
	wanted.body = newTypeBody(key, own, toObject(json.RawMessage(devicetype.AppendMappings(nil, mappings))))
	wanted.isEmpty = own == nil && len(mappings) == 0
	for field, action := range decoderActions(wanted.body) {
		if !s.decoders[textOf(action["decoder"])] {
			return invalid(field+".decoder", "the decoder %q is neither in the folder nor on the server", action["decoder"])
		}
	}
	return nil
}

// decoderActions yields the path and the object of each action in a type's mappings that names a decoder.
func decoderActions(body object) iter.Seq2[string, object] {
	return func(yield func(string, object) bool) {
		mappings := objectOf(body["mappings"])
		for _, resource := range sortedKeys(mappings) {
			for i, action := range listOf(objectOf(mappings[resource])["customActions"]) {
				if o := objectOf(action); o != nil && !yield(indexed("mappings."+resource+".customActions", i), o) {
					return
				}
			}
		}
	}
}

// reviewTypes checks the tenant's limit on mappings, and the rules that read redefined objects.
func reviewTypes(s *session, changes []*change) error {
	added := 0
	redefined := map[uint16]bool{}
	for _, c := range changes {
		if c.wanted != nil { // types are removed only afterwards
			added += len(objectOf(c.wanted.get("mappings"))) - len(objectOf(c.stored.get("mappings")))
			key, _ := keyOf(c.wanted.body) // identifyType has validated the key
			redefined[key.Object] = redefined[key.Object] || c.wanted.get("definition") != c.stored.get("definition")
		}
	}
	reviewRulesOf(s, redefined)
	_, err := s.check(api.ConfigRequest{Kind: "mappings", Added: max(added, 0)})
	if statusOf(err) == http.StatusForbidden { // the user may still compare, and Apply checks the permission again
		return nil
	}
	return err
}

// checkTypeRemoval keeps the definition of an object that an alarm rule or another tenant needs, unless another
// version stays.
func checkTypeRemoval(s *session, stored *item) (string, error) {
	key, _ := keyOf(stored.body) // identifyType has validated the key
	prefix := fmt.Sprint(key.Object, "/")
	isOtherVersion := func(it *item) bool { return strings.HasPrefix(it.name, prefix) }
	if stored.get("definition") == nil || slices.ContainsFunc(s.remaining["types"], isOtherVersion) {
		return "", nil
	}
	for _, rule := range s.remaining["rules"] {
		if strings.HasPrefix(textOf(rule.get("path")), "/"+prefix) && len(model.Core().Versions(key.Object)) == 0 {
			return "the " + rule.String() + " reads it", nil
		}
	}
	return s.checkRemoval(stored)
}

func removeType(s *session, stored *item) error {
	return s.send(http.MethodDelete, typePath(stored.body), nil)
}
