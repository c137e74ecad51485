package present

import (
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"dormouse/codec/platform"
)

// writer appends JSON values to one buffer. Its output equals that of encoding/json, which is several times slower. The
// difference matters because a page of the inventory has several fragments for each of up to 2000 devices.
type writer struct{ buf []byte }

// value returns what the function write appends.
func (w *writer) value(write func()) json.RawMessage {
	start := len(w.buf)
	write()
	return slices.Clip(w.buf[start:])
}

// object appends and returns an object with the members that the function write appends.
func (w *writer) object(write func()) json.RawMessage {
	return w.value(func() {
		w.literal("{")
		write()
		w.literal("}")
	})
}

// array appends an array of n items. The function write appends the item with the given index.
func (w *writer) array(n int, write func(i int)) {
	w.literal("[")
	for i := range n {
		if i > 0 {
			w.literal(",")
		}
		write(i)
	}
	w.literal("]")
}

// member begins a member of an object, whose value must follow. The name must need no escapes.
func (w *writer) member(name string) *writer {
	if w.buf[len(w.buf)-1] != '{' {
		w.literal(",")
	}
	w.literal(`"`)
	w.literal(name)
	w.literal(`":`)
	return w
}

func (w *writer) literal(text string) { w.buf = append(w.buf, text...) }
func (w *writer) integer(n int64)     { w.buf = strconv.AppendInt(w.buf, n, 10) }
func (w *writer) boolean(b bool)      { w.buf = strconv.AppendBool(w.buf, b) }

func (w *writer) text(s string) {
	for i := range len(s) {
		c := s[i]
		if c < ' ' || c > '~' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' {
			w.buf = append(w.buf, raw(s)...)
			return
		}
	}
	w.literal(`"`)
	w.literal(s)
	w.literal(`"`)
}

// time appends the text that Stamp returns.
func (w *writer) time(t time.Time) {
	w.literal(`"`)
	if !t.IsZero() {
		w.buf = platform.AppendTime(w.buf, t)
	}
	w.literal(`"`)
}

// optionalText appends a member unless its text is empty.
func (w *writer) optionalText(name, s string) {
	if s != "" {
		w.member(name).text(s)
	}
}

// optionalTime appends a member unless its time is zero.
func (w *writer) optionalTime(name string, t time.Time) {
	if !t.IsZero() {
		w.member(name).time(t)
	}
}

// flag appends a member only if it is true.
func (w *writer) flag(name string, isSet bool) {
	if isSet {
		w.member(name).boolean(true)
	}
}
