package provision

import (
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"dormouse/codec/wire"
	"dormouse/internal/util/human"
)

// check is what the value of one field is held against.
type check struct {
	*Field
	rules Rules
}

// body is that of a section of a record.
type body = wire.Fields

func text[T any](at func(*T) *string) ops[T] {
	return ops[T]{
		parse: func(c check, t *T, s string) string {
			*at(t) = s
			return c.length(s)
		},
		text:   func(t *T) (string, bool) { return *at(t), *at(t) != "" },
		clear:  func(t *T) { *at(t) = "" },
		append: func(dst []byte, t *T) []byte { return append(dst, *at(t)...) },
		read:   func(t *T, b *body) { *at(t) = string(b.Rest()) },
	}
}

// visibleText is a text that lists show as a link, so it must not be blank.
func visibleText[T any](at func(*T) *string) ops[T] {
	o := text(at)
	parse := o.parse
	o.parse = func(c check, t *T, s string) string {
		if IsBlank(s) {
			return BlankReason
		}
		return parse(c, t, s)
	}
	return o
}

// BlankReason explains why a name for which [IsBlank] is true is rejected.
const BlankReason = "must not consist only of spaces or invisible characters"

// IsBlank reports whether a name has characters, but none that can be seen.
func IsBlank(name string) bool { return name != "" && !strings.ContainsFunc(name, isVisible) }

func isVisible(r rune) bool {
	const blankBraille = '\u2800'
	return r != blankBraille &&
		!unicode.In(r, unicode.White_Space, unicode.Cc, unicode.Cf, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector)
}

func (c check) length(s string) string {
	switch {
	case !utf8.ValidString(s):
		return "is not valid UTF-8"
	case int64(len(s)) > c.Max:
		return fmt.Sprintf("has %d bytes, but the limit is %d", len(s), c.Max)
	}
	return ""
}

// address is a text that is a URI.
func address[T any](at func(*T) *string) ops[T] {
	o := text(at)
	o.parse = func(c check, t *T, s string) string {
		*at(t) = s
		if reason := c.length(s); reason != "" {
			return reason
		}
		return c.uri(s)
	}
	return o
}

// uri has no more than a scheme, a host, a port, and a path and query if there
// must be. What net/url says of a fault would quote it.
func (c check) uri(s string) string {
	scheme, _, _ := strings.Cut(s, "://")
	if !c.knows(strings.ToLower(scheme)) || scheme == s {
		return "must begin with " + listSchemes(c.Schemes)
	}
	u, err := url.Parse(s)
	switch {
	case err != nil || u.Opaque != "" || strings.ContainsAny(s, " \t\r\n"):
		return "is not a valid URI"
	case u.Hostname() == "":
		return "must contain a host"
	case u.User != nil:
		return "must not contain a user name"
	case u.Fragment != "":
		return "must not have a fragment"
	case strings.Contains(u.RawQuery, "=********"): // as in the file that a reader has exported
		return "must not contain a redacted secret"
	}
	if port := u.Port(); port != "" || strings.HasSuffix(u.Host, ":") {
		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
			return "must have a port from 1 to 65535"
		}
	}
	return ""
}

func (c check) knows(scheme string) bool {
	return slices.Contains(c.Schemes, scheme)
}

func choice[T any, S ~string](at func(*T) *S) ops[T] {
	return ops[T]{
		parse: func(c check, t *T, s string) string {
			for _, v := range c.Values {
				if v == s || strings.EqualFold(v, canonicalChoice(s)) {
					*at(t) = S(v)
					return ""
				}
			}
			if c.Lenient {
				return ""
			}
			return "must be " + human.Or(c.Values)
		},
		text:   func(t *T) (string, bool) { return string(*at(t)), *at(t) != "" },
		clear:  func(t *T) { *at(t) = "" },
		append: func(dst []byte, t *T) []byte { return append(dst, *at(t)...) },
		read:   func(t *T, b *body) { *at(t) = S(b.Rest()) },
	}
}

// key is in hex, and leaves by no way that this table has: see AppendKeys.
func key[T any](at func(*T) *Key) ops[T] {
	return ops[T]{
		parse: func(c check, t *T, s string) string {
			b, reason := c.hex(s)
			*at(t) = NewKey(b)
			return reason
		},
		text:   func(*T) (string, bool) { return "", false },
		given:  func(t *T) bool { return !at(t).IsZero() },
		clear:  func(t *T) { *at(t) = Key{} },
		append: func(dst []byte, _ *T) []byte { return dst },
		read:   func(_ *T, b *body) { b.Fail() },
	}
}

func (c check) hex(s string) ([]byte, string) {
	b, err := hex.DecodeString(s)
	switch {
	case errors.Is(err, hex.ErrLength):
		return nil, "has an odd number of hex digits"
	case err != nil: // whose text quotes a digit
		return nil, "must contain only hex digits"
	case int64(len(b)) < c.Min || int64(len(b)) > c.Max:
		return nil, fmt.Sprintf("has %d hex digits, but must have %d to %d", len(s), 2*c.Min, 2*c.Max)
	}
	return b, ""
}

// octets are hex, or else base64. What could be both is hex.
func octets[T any](at func(*T) *[]byte) ops[T] {
	return ops[T]{
		parse: func(c check, t *T, s string) string {
			b, err := hex.DecodeString(s)
			if err != nil {
				if b, err = unbase64(s); err != nil || len(b) == 0 {
					return "must be in hex or base64"
				}
			}
			*at(t) = b
			if int64(len(b)) > c.Max {
				return fmt.Sprintf("has %d bytes, but the limit is %d", len(b), c.Max)
			}
			return ""
		},
		text:   func(t *T) (string, bool) { return hex.EncodeToString(*at(t)), len(*at(t)) > 0 },
		clear:  func(t *T) { *at(t) = nil },
		append: func(dst []byte, t *T) []byte { return append(dst, *at(t)...) },
		read:   func(t *T, b *body) { *at(t) = append([]byte(nil), b.Rest()...) },
	}
}

// unbase64 reads either alphabet, padded or not.
func unbase64(s string) ([]byte, error) {
	s = strings.NewReplacer("-", "+", "_", "/").Replace(strings.TrimRight(s, "="))
	return base64.RawStdEncoding.DecodeString(s)
}

// listSchemes lists URI schemes as in "coap:// or coaps://".
func listSchemes(schemes []string) string {
	prefixes := make([]string, len(schemes))
	for i, scheme := range schemes {
		prefixes[i] = scheme + "://"
	}
	return human.Or(prefixes)
}
