package devicetype

import (
	"encoding/json"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
)

// DefinitionJSON holds the fields with which the API describes an object definition itself.
type DefinitionJSON struct {
	Object       uint16 `json:"objectId"`
	Version      string `json:"version"`
	Name         string `json:"name"`
	Description  string `json:"description,omitempty"`
	URN          string `json:"urn,omitempty"`
	LwM2MVersion string `json:"lwm2mVersion"`
	Multiple     bool   `json:"multipleInstances"`
	Mandatory    bool   `json:"mandatory"`
}

func definitionOf(o *model.Object) DefinitionJSON {
	return DefinitionJSON{o.ID, o.Version.String(), o.Name, o.Description, o.URN, o.LwM2MVersion.String(), o.Multiple, o.Mandatory}
}

// StoredJSON holds the fields that ProtocolJSON and SummaryJSON share.
type StoredJSON struct {
	DefinitionJSON
	Origin  string             `json:"origin"` // BUILT_IN, MANAGEMENT or OWN
	Created platform.Timestamp `json:"creationTime,omitzero"`
	Updated platform.Timestamp `json:"lastUpdated,omitzero"`
}

func (p *Protocol) stored(created, updated time.Time) StoredJSON {
	return StoredJSON{definitionOf(p.Object), p.Origin.String(), platform.Stamp(created), platform.Stamp(updated)}
}

// ProtocolJSON is a device type as the API shows it.
type ProtocolJSON struct {
	StoredJSON
	Resources []ResourceJSON `json:"resources"`
}

// AppendProtocol appends p to dst as a ProtocolJSON.
func AppendProtocol(dst []byte, p *Protocol, created, updated time.Time) []byte {
	shown := ProtocolJSON{p.stored(created, updated), []ResourceJSON{}}
	for _, r := range p.list {
		shown.Resources = append(shown.Resources, r.shown())
	}
	return append(dst, platform.Encode(shown)...)
}

// SummaryJSON is the short form of a device type that is used in lists.
type SummaryJSON struct {
	StoredJSON
	ResourceCount int `json:"resourceCount"`
	MappedCount   int `json:"mappedCount"`
}

// AppendSummary appends p to dst as a SummaryJSON.
func AppendSummary(dst []byte, p *Protocol, created, updated time.Time) []byte {
	shown := SummaryJSON{StoredJSON: p.stored(created, updated), ResourceCount: len(p.list)}
	for i := range p.list {
		if m := p.list[i].Mapping; m != nil && m.Maps() {
			shown.MappedCount++
		}
	}
	return append(dst, platform.Encode(shown)...)
}

// ResourceJSON is the definition of a resource as the API shows it, with its mapping if it has one.
type ResourceJSON struct {
	ID          uint16 `json:"id"`
	Name        string `json:"name"`
	Operations  string `json:"operations"`
	Multiple    bool   `json:"multipleInstances"`
	Mandatory   bool   `json:"mandatory"`
	Type        string `json:"type,omitempty"`
	Range       string `json:"range,omitempty"`
	Units       string `json:"units,omitempty"`
	Description string `json:"description,omitempty"`

	Mapping        json.RawMessage `json:"mapping,omitempty"`       // see AppendMapping
	MappingOrigin  string          `json:"mappingOrigin,omitempty"` // MANAGEMENT or OWN
	MappingVersion string          `json:"mappingVersion,omitempty"`
}

// Allows reports whether the resource supports an operation, which is "R", "W" or "E".
func (r *ResourceJSON) Allows(operation string) bool {
	return strings.Contains(r.Operations, operation)
}

func (r Resource) shown() ResourceJSON {
	shown := ResourceJSON{
		ID: r.ID, Name: r.Name, Operations: r.Operations.String(), Multiple: r.Multiple, Mandatory: r.Mandatory,
		Range: r.Range, Units: r.Units, Description: r.Description,
	}
	if r.Type != lwm2m.KindNone {
		shown.Type = r.Type.String()
	}
	if r.Mapping != nil {
		shown.Mapping = AppendMapping(nil, r.Mapping)
		shown.MappingOrigin = r.From.Origin.String()
		shown.MappingVersion = r.From.Version.String()
	}
	return shown
}

// UploadJSON is the effect of uploading one object definition as the API shows it.
type UploadJSON struct {
	DefinitionJSON
	Result  string   `json:"result"` // CREATED, CHANGED or UNCHANGED
	Other   string   `json:"otherObject,omitempty"`
	Changes []Change `json:"changes,omitempty"`
	Unused  []uint16 `json:"unusedMappings,omitempty"`
}

// JSON returns u as the API shows it.
func (u *Upload) JSON() UploadJSON {
	result := "CREATED"
	switch {
	case u.Stored != nil && len(u.Changes) == 0:
		result = "UNCHANGED"
	case u.Stored != nil:
		result = "CHANGED"
	}
	return UploadJSON{definitionOf(u.Object), result, u.Other, u.Changes, u.Unused}
}
