package words

import (
	"bytes"
	"encoding/json"
	"strings"
)

// FormatJSON formats a JSON value: a string without quotes, and a list of strings with commas.
func FormatJSON(raw json.RawMessage) string {
	var list []string
	if len(raw) == 0 || json.Unmarshal(raw, &list) == nil {
		return strings.Join(list, ", ")
	}
	return UnquoteJSON(raw)
}

// EncodeJSON returns a value as JSON, without escaping the characters that are special in HTML. It panics if
// the value cannot be encoded.
func EncodeJSON(body any) string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(body); err != nil {
		panic("ui: " + err.Error()) // bodies hold only values that JSON can encode
	}
	return strings.TrimSpace(b.String())
}

// UnquoteJSON returns a JSON string without its quotes, and any other JSON value as it is.
func UnquoteJSON(raw json.RawMessage) string {
	var s string
	if json.Unmarshal(raw, &s) == nil {
		return s
	}
	return string(raw)
}

// IndentJSON indents JSON without decoding it, so fields keep their order and numbers their digits.
func IndentJSON(message json.RawMessage) string {
	var b bytes.Buffer
	if json.Indent(&b, message, "", "  ") != nil {
		return string(message)
	}
	return b.String()
}

// ResourceText returns a JSON value as text, without quotes. It unwraps an object that has the field
// "value" or "bytes". For null and {} it returns "".
func ResourceText(raw json.RawMessage) string {
	var text string
	if json.Unmarshal(raw, &text) == nil {
		return text
	}
	var stamped map[string]json.RawMessage
	if json.Unmarshal(raw, &stamped) == nil {
		if stamped["value"] != nil {
			return ResourceText(stamped["value"])
		}
		if stamped["bytes"] != nil {
			return ResourceText(stamped["bytes"])
		}
	}
	if s := string(raw); s != "{}" && s != "null" {
		return s
	}
	return ""
}
