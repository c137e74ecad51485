package search

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/nodes"
	"dormouse/internal/domain/notation"
)

var (
	// likePath matches a key that looks like a resource path, even if the path is invalid.
	likePath = regexp.MustCompile(`^!?(/[\d*]|\d+/[\d*]+/[\d*])`)
	// likeNumber matches text that looks like a number, possibly with a unit. It does not match a
	// version such as 1.2.3.
	likeNumber = regexp.MustCompile(`^[-+−]?(\d[^.]*\.?|\.\d)[^.]*$`)
)

// Resources returns the distinct paths of the resources whose last known values the search's terms
// test.
func (s *Search) Resources() (paths []lwm2m.Path) {
	for _, w := range s.Words {
		if w.Key == LastValue && !slices.Contains(paths, w.Path) {
			paths = append(paths, w.Path)
		}
	}
	return paths
}

// IsNumber reports whether v is a number, "true" or "false". It applies to search terms that test a
// resource's last known value, such as /3/0/9:<20.
func (v *Value) IsNumber() bool { return v.number.Kind() != lwm2m.KindNone }

// IsAny reports whether the value is a single asterisk, which matches any value.
func (v *Value) IsAny() bool { return v.Open && v.Text == "" }

// parseLastValue parses a term that tests a resource's last known value, such as /3/0/9:<20. The result why
// is an error message for the user, or empty on success.
func parseLastValue(t *token) (w Word, why string) {
	path, ok := ParseResource(t.key)
	if !ok {
		return w, fmt.Sprintf("%q is not the path of a single resource. Specify the object, instance and resource IDs, as in /3/0/9:<20.", t.key)
	}
	w = Word{Key: LastValue, Not: t.not, Path: path}
	for i, said := range t.values {
		v := Value{Text: said.said, Open: said.star}
		if !said.quoted {
			v.Op, v.Text, ok = cutOperator(LastValue, v.Text)
		}
		if !v.Open {
			v.number = parseNumber(v.Text)
		}
		switch {
		case !ok:
			return w, fmt.Sprintf("%q has an unknown operator. Write the condition as in %s:<20, or as in -%[2]s:20 to negate it.", said.typed(), path)
		case v.Text == "" && !v.Open:
			return w, fmt.Sprintf("The filter term %s: needs a value, as in %[1]s:<20 (without spaces). Use * to match any value.", path)
		case len(v.Text) > MaxValueText:
			return w, fmt.Sprintf("The filter term %s: accepts a value of at most %d bytes. To match a longer text, "+
				"write its beginning followed by *.", path, MaxValueText)
		case i > 0 && w.Values[i-1].IsNumber() && !said.quoted && said.said != "" && isDigit(said.said[0]):
			return w, fmt.Sprintf("%q is ambiguous. Write a decimal number as in 20.5, and a list of numbers as in =20,=5.", t.typed)
		case v.Op != Equal && (!v.IsNumber() || said.hasQuotes):
			return w, fmt.Sprintf("%q needs a number without a unit or quotes, as in %s:<20.5.", t.typed, path)
		case !v.IsNumber() && !v.Open && !said.hasQuotes && likeNumber.MatchString(v.Text):
			return w, fmt.Sprintf("%q is not a number. Omit the unit, or put the value in quotes to compare it as text.", v.Text)
		}
		w.Values = append(w.Values, v)
	}
	return w, ""
}

// parseNumber parses a decimal number, or "true" or "false" as 1 or 0. It returns the zero Value for
// any other text.
func parseNumber(text string) lwm2m.Value {
	if n, err := nodes.ParseNumber(text); err == nil {
		return notation.Stored(n)
	}
	return parseBoolean(text)
}

func parseBoolean(text string) (n lwm2m.Value) {
	switch {
	case strings.EqualFold(text, "true"):
		return lwm2m.Integer(1)
	case strings.EqualFold(text, "false"):
		return lwm2m.Integer(0)
	}
	return n
}

// lastValue returns the device's last known value at a path, or the zero Value.
func (d *Device) lastValue(path lwm2m.Path) (last lwm2m.Value) {
	i := slices.IndexFunc(d.Values, func(n lwm2m.Node) bool { return n.Path == path })
	if i >= 0 {
		last = d.Values[i].Value
	}
	return last
}

// fitsLastValue reports whether the device's last known value at path matches v. It returns false if
// the device has no such value.
func (v *Value) fitsLastValue(path lwm2m.Path, d *Device) bool {
	last := d.lastValue(path)
	if last.Kind() == lwm2m.KindNone {
		return false
	}
	if v.Open {
		return v.IsAny() || like(last.String(), v)
	}
	if text := last.Text(); last.Kind() == lwm2m.KindString {
		last = parseBoolean(text)
		if last.Kind() == lwm2m.KindNone {
			return v.Op == Equal && like(text, v)
		}
	}
	return v.IsNumber() && v.Op.allows(notation.Compare(notation.Stored(last), v.number))
}

// appendLastValue formats a search term that tests a resource's last known value, such as /3/0/9:<20, and
// appends it to dst. It omits the leading minus of a negated term. parseLastValue reads this form.
func (w *Word) appendLastValue(dst []byte) []byte {
	dst = append(w.Path.AppendTo(dst), ':')
	for i, v := range w.Values {
		if i > 0 {
			dst = append(dst, ',')
		}
		switch {
		case v.IsNumber() && v.Op == Equal && len(w.Values) > 1:
			dst = append(append(dst, '='), v.Text...)
		case v.IsNumber(), v.IsAny():
			dst = append(append(dst, ops[v.Op]...), v.Text...)
		default:
			dst = appendQuoted(dst, v.Text)
		}
		if v.Open {
			dst = append(dst, '*')
		}
	}
	return dst
}
