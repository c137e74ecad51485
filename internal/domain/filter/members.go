package filter

// Members iterates over the fields of a JSON object without decoding or copying it. The callback receives
// each field's name, without quotes but still escaped, and its raw JSON value. Iteration stops when the
// callback returns false. If the input is not a JSON object, the callback is never called.
func Members(object []byte, each func(name, value []byte) bool) {
	items(object, func(name, value []byte) bool {
		return len(name) < 2 || each(name[1:len(name)-1], value)
	})
}

// AppendPlain appends the unescaped text of the JSON string raw, or the digits of the JSON number raw,
// to dst. ok is false if raw is neither a string nor a number.
func AppendPlain(dst, raw []byte) (text []byte, ok bool) {
	if len(raw) == 0 {
		return dst, false
	}
	if raw[0] != '"' {
		v := JSONValue(raw)
		return append(dst, v.text...), v.kind == Number
	}
	for _, c := range raw[1:] {
		if c == '\\' {
			s, ok := unquote(raw)
			return append(dst, s...), ok
		}
	}
	return append(dst, raw[1:max(1, len(raw)-1)]...), len(raw) > 1
}
