package command

import (
	"encoding/hex"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
)

// ParseValue reads a value as commands have it. The error says what was expected.
func ParseValue(kind lwm2m.Kind, text string) (lwm2m.Value, error) {
	v, expected, ok := parseValue(kind, text)
	if !ok {
		return v, fmt.Errorf("%q is not %s", shown(text), expected)
	}
	return v, nil
}

// parseValue reads the notation of a data type; the string is what was
// expected where ok is false. Integers keep all their 64 bits.
func parseValue(kind lwm2m.Kind, text string) (v lwm2m.Value, expected string, ok bool) {
	switch kind {
	case lwm2m.KindInteger:
		n, err := strconv.ParseInt(text, 10, 64)
		return lwm2m.Integer(n), "a 64-bit integer", err == nil
	case lwm2m.KindUnsigned:
		n, err := strconv.ParseUint(text, 10, 64)
		return lwm2m.Unsigned(n), "an unsigned 64-bit integer", err == nil
	case lwm2m.KindFloat:
		f, err := strconv.ParseFloat(text, 64)
		decimal := strings.Trim(text, "0123456789.eE+-") == ""
		return lwm2m.Float(f), "a decimal number", err == nil && decimal && !math.IsInf(f, 0)
	case lwm2m.KindBoolean:
		return lwm2m.Boolean(text == "true" || text == "1"), "true, false, 1 or 0",
			text == "true" || text == "false" || text == "1" || text == "0"
	case lwm2m.KindOpaque:
		b, err := hex.DecodeString(text)
		return lwm2m.Opaque(b), "an even number of hex digits", err == nil
	case lwm2m.KindTime:
		return parseTime(text)
	case lwm2m.KindObjlnk:
		return parseLink(text)
	case lwm2m.KindCorelnk:
		return lwm2m.Corelnk(text), "", true
	}
	return lwm2m.String(text), "", true
}

// parseTime reads seconds since the epoch, or RFC 3339 whose fraction of a
// second has no place in the value.
func parseTime(text string) (lwm2m.Value, string, bool) {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return lwm2m.Time(n), "", true
	}
	t, err := time.Parse(time.RFC3339, text)
	return lwm2m.Time(t.Unix()), "seconds since 1970 or a time such as 2026-01-02T03:04:05Z", err == nil
}

func parseLink(text string) (lwm2m.Value, string, bool) {
	const expected = "an object link such as 3:0"
	object, instance, ok := strings.Cut(text, ":")
	o, err1 := strconv.ParseUint(object, 10, 16)
	i, err2 := strconv.ParseUint(instance, 10, 16)
	if !ok || err1 != nil || err2 != nil {
		return lwm2m.Value{}, expected, false
	}
	return lwm2m.Link(lwm2m.Objlnk{Object: uint16(o), Instance: uint16(i)}), "", true
}
