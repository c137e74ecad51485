package devicetypes

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"dormouse/internal/domain/devicetype"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// These are the maximum numbers of object definitions and of resource mappings per tenant.
const (
	maxDefinitions = 2000
	maxMappings    = 20_000
)

// definition is the stored record of an uploaded object definition. Its JSON form is
// {"stored":"base64"}.
type definition struct{ devicetype.Definition }

type storedShape struct {
	Stored []byte `json:"stored"`
}

// MarshalJSON implements json.Marshaler.
func (d definition) MarshalJSON() ([]byte, error) {
	return json.Marshal(storedShape{d.Append(nil)})
}

// UnmarshalJSON implements json.Unmarshaler.
func (d *definition) UnmarshalJSON(b []byte) (err error) {
	var s storedShape
	err = json.Unmarshal(b, &s)
	if err == nil {
		d.Definition, err = devicetype.ParseDefinition(s.Stored)
	}
	return err
}

// shown returns the summary of an object definition that appears in the audit log: the object's name
// and its number of resources.
func (d *definition) shown() any {
	return map[string]any{"name": d.Object.Name, "resources": len(d.Object.Resources)}
}

// mapping is the stored record of a resource's mapping. It is the same JSON that users edit, plus a
// version if the mapping needs one.
type mapping struct{ devicetype.Mapping }

// MarshalJSON implements json.Marshaler.
func (m mapping) MarshalJSON() ([]byte, error) {
	return devicetype.AppendStoredMapping(nil, &m.Mapping), nil
}

// UnmarshalJSON implements json.Unmarshaler. It does not validate the mapping against an object
// definition, because a mapping can outlive the resource for which it was created.
func (m *mapping) UnmarshalJSON(b []byte) (err error) {
	m.Mapping, err = devicetype.ParseStoredMapping(b)
	return err
}

// These variables declare the two kinds of stored records: object definitions and resource mappings. They
// need no validation function, because the records are validated when they are decoded.
var (
	definitions = system.NewKind[definition]("deviceProtocol", access.ProtocolWrite, maxDefinitions, nil).Showing((*definition).shown).KeptByRestore()
	mappings    = system.NewKind[mapping]("resourceMapping", access.ProtocolWrite, maxMappings, nil).KeptByRestore()
)

// mappingName returns the record name of a resource's mapping, which consists of object ID, object
// version and resource ID, such as "3303/1.1/5700".
func mappingName(k devicetype.Key, resource uint16) string {
	return k.String() + "/" + strconv.Itoa(int(resource))
}

func parseMappingName(name string) (k devicetype.Key, resource uint16, err error) {
	i := max(strings.LastIndexByte(name, '/'), 0)
	if k, err = devicetype.ParseKey(name[:i]); err != nil {
		return k, 0, err
	}
	id, err := strconv.ParseUint(name[i+1:], 10, 16)
	if err != nil {
		return k, 0, fmt.Errorf("the name %q of a stored mapping does not end in a valid resource ID: %w", name, err)
	}
	return k, uint16(id), nil
}
