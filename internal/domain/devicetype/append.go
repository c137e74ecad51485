package devicetype

import (
	"strconv"
	"strings"

	"dormouse/codec/jsontext"
	"dormouse/codec/query"
	"dormouse/internal/domain/rule"
)

// AppendMapping appends m to dst in the JSON format that ParseMapping reads. Empty and false fields are
// omitted.
func AppendMapping(dst []byte, m *Mapping) []byte {
	dst = append(dst, '{')
	if s := m.Measurement; s != nil {
		dst = append(jsontext.AppendMember(dst, "measurement"), '{')
		dst = appendTexts(dst, "type", s.Type, "series", s.Fragment+"."+s.Series)
		if s.Unit != "" {
			dst = appendTexts(dst, "unit", s.Unit)
		}
		if m.UnitFromDevice {
			dst = append(jsontext.AppendMember(dst, "unitFromDevice"), "true"...)
		}
		dst = append(dst, '}')
	}
	if a := m.Alarm; a != nil {
		dst = append(jsontext.AppendMember(dst, "alarm"), '{')
		dst = appendTexts(dst, "severity", a.Severity, "type", a.Type, "status", a.Status, "text", a.Text)
		if a.When != nil {
			dst = appendRule(jsontext.AppendMember(dst, "when"), a.When)
		}
		dst = append(dst, '}')
	}
	if e := m.Event; e != nil {
		dst = append(appendTexts(append(jsontext.AppendMember(dst, "event"), '{'), "type", e.Type, "text", e.Text), '}')
	}
	if len(m.Actions) > 0 {
		dst = appendList(jsontext.AppendMember(dst, "customActions"), m.Actions, appendAction)
	}
	if m.IgnoreEmpty {
		dst = append(jsontext.AppendMember(dst, "ignoreEmptyValues"), "true"...)
	}
	if m.AutoObserve {
		dst = append(jsontext.AppendMember(dst, "autoObserve"), "true"...)
	}
	if m.ObserveAlone {
		dst = append(jsontext.AppendMember(dst, "observeAlone"), "true"...)
	}
	if len(m.Attributes) > 0 {
		dst = appendTexts(dst, "attributes", strings.Join(query.AppendAttributes(nil, m.Attributes), "&"))
	}
	if len(m.Validation) > 0 {
		dst = appendList(jsontext.AppendMember(dst, "validation"), m.Validation, func(dst []byte, group []*rule.Rule) []byte {
			return appendList(dst, group, appendRule)
		})
	}
	return append(dst, '}')
}

// AppendMappings appends m to dst as a JSON object keyed by resource ID, the format that ParseMappings
// reads.
func AppendMappings(dst []byte, m Mappings) []byte {
	dst = append(dst, '{')
	for i := range m {
		dst = jsontext.AppendMember(dst, strconv.Itoa(int(m[i].Resource)))
		dst = AppendMapping(dst, &m[i].Mapping)
	}
	return append(dst, '}')
}

// appendTexts appends string fields to the JSON object in dst. pairs alternates between field names and
// values.
func appendTexts(dst []byte, pairs ...string) []byte {
	for i := 0; i < len(pairs); i += 2 {
		dst = jsontext.AppendString(jsontext.AppendMember(dst, pairs[i]), pairs[i+1])
	}
	return dst
}

// appendList appends list to dst as a JSON array, calling the given function to append each element.
func appendList[T any](dst []byte, list []T, one func([]byte, T) []byte) []byte {
	dst = append(dst, '[')
	for i, item := range list {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = one(dst, item)
	}
	return append(dst, ']')
}

func appendAction(dst []byte, a Action) []byte {
	if a.Decoder == "" {
		return jsontext.AppendString(dst, a.Name)
	}
	dst = appendTexts(append(dst, '{'), "decoder", a.Decoder)
	if a.Filter != "" {
		dst = appendTexts(dst, "filter", a.Filter)
	}
	if a.DecodeEmpty {
		dst = append(jsontext.AppendMember(dst, "decodeEmpty"), "true"...)
	}
	return append(dst, '}')
}

func appendRule(dst []byte, r *rule.Rule) []byte {
	return append(appendTexts(append(dst, '{'), "type", r.Type, "rule", r.Comparison, "value", r.Value), '}')
}
