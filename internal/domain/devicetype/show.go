package devicetype

import (
	"strconv"
	"time"

	"dormouse/codec/jsontext"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
)

// AppendProtocol appends the protocol p to dst in the API's JSON format:
//
//	{"objectId","version","name","description","urn","lwm2mVersion","multipleInstances","mandatory",
//	 "origin":"BUILT_IN|MANAGEMENT|OWN","creationTime","lastUpdated",
//	 "resources":[{"id","name","operations","multipleInstances","mandatory","type","range","units","description",
//	              "mapping","mappingOrigin":"MANAGEMENT|OWN","mappingVersion"}]}
//
// Empty strings, unknown types, zero times and absent mappings are omitted.
func AppendProtocol(dst []byte, p *Protocol, created, updated time.Time) []byte {
	dst = jsontext.AppendMember(appendProtocol(dst, p, created, updated), "resources")
	return append(appendList(dst, p.list, appendResource), '}')
}

// AppendSummary appends the short JSON form of a protocol that is used in lists. It is like
// AppendProtocol, but has "resourceCount" and "mappedCount" instead of "resources".
func AppendSummary(dst []byte, p *Protocol, created, updated time.Time) []byte {
	mapped := 0
	for i := range p.list {
		if m := p.list[i].Mapping; m != nil && m.Maps() {
			mapped++
		}
	}
	dst = strconv.AppendInt(jsontext.AppendMember(appendProtocol(dst, p, created, updated), "resourceCount"), int64(len(p.list)), 10)
	return append(strconv.AppendInt(jsontext.AppendMember(dst, "mappedCount"), int64(mapped), 10), '}')
}

func appendProtocol(dst []byte, p *Protocol, created, updated time.Time) []byte {
	dst = appendHead(append(dst, '{'), p.Object)
	dst = appendTexts(dst, "origin", p.Origin.String())
	return appendTime(appendTime(dst, "creationTime", created), "lastUpdated", updated)
}

// appendHead appends the JSON fields that describe the object definition itself, such as its ID,
// version and name.
func appendHead(dst []byte, o *model.Object) []byte {
	dst = strconv.AppendUint(jsontext.AppendMember(dst, "objectId"), uint64(o.ID), 10)
	dst = appendTexts(dst, "version", o.Version.String(), "name", o.Name)
	dst = appendOptional(dst, "description", o.Description, "urn", o.URN)
	dst = appendTexts(dst, "lwm2mVersion", o.LwM2MVersion.String())
	return appendBools(dst, o.Multiple, o.Mandatory)
}

// appendResource appends a resource's definition, and its mapping if it has one, to dst as a JSON
// object.
func appendResource(dst []byte, r Resource) []byte {
	dst = strconv.AppendUint(jsontext.AppendMember(append(dst, '{'), "id"), uint64(r.ID), 10)
	dst = appendTexts(dst, "name", r.Name, "operations", r.Operations.String())
	dst = appendBools(dst, r.Multiple, r.Mandatory)
	if r.Type != lwm2m.KindNone {
		dst = appendTexts(dst, "type", r.Type.String())
	}
	dst = appendOptional(dst, "range", r.Range, "units", r.Units, "description", r.Description)
	if r.Mapping != nil {
		dst = AppendMapping(jsontext.AppendMember(dst, "mapping"), r.Mapping)
		dst = appendTexts(dst, "mappingOrigin", r.From.Origin.String(), "mappingVersion", r.From.Version.String())
	}
	return append(dst, '}')
}

func appendBools(dst []byte, multiple, mandatory bool) []byte {
	dst = strconv.AppendBool(jsontext.AppendMember(dst, "multipleInstances"), multiple)
	return strconv.AppendBool(jsontext.AppendMember(dst, "mandatory"), mandatory)
}

// appendOptional appends string fields to the JSON object in dst, skipping empty values. pairs
// alternates between field names and values.
func appendOptional(dst []byte, pairs ...string) []byte {
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			dst = appendTexts(dst, pairs[i], pairs[i+1])
		}
	}
	return dst
}

func appendTime(dst []byte, name string, at time.Time) []byte {
	if at.IsZero() {
		return dst
	}
	return append(platform.AppendTime(append(jsontext.AppendMember(dst, name), '"'), at), '"')
}

// AppendUpload appends the effect of uploading one object definition to dst in the API's JSON format:
//
//	{"objectId","version","name",… as AppendProtocol,"result":"CREATED|CHANGED|UNCHANGED",
//	 "otherObject":"Pump","changes":[{"resource","member","old","new"}],"unusedMappings":[5700]}
func AppendUpload(dst []byte, u *Upload) []byte {
	result := "CREATED"
	switch {
	case u.Stored != nil && len(u.Changes) == 0:
		result = "UNCHANGED"
	case u.Stored != nil:
		result = "CHANGED"
	}
	dst = appendTexts(appendHead(append(dst, '{'), u.Object), "result", result)
	dst = appendOptional(dst, "otherObject", u.Other)
	if len(u.Changes) > 0 {
		dst = appendList(jsontext.AppendMember(dst, "changes"), u.Changes, func(dst []byte, c Change) []byte {
			return append(appendOptional(append(dst, '{'), "resource", c.Resource, "member", c.Member, "old", c.Old, "new", c.New), '}')
		})
	}
	if len(u.Unused) > 0 {
		dst = appendList(jsontext.AppendMember(dst, "unusedMappings"), u.Unused, func(dst []byte, id uint16) []byte { return strconv.AppendUint(dst, uint64(id), 10) })
	}
	return append(dst, '}')
}
