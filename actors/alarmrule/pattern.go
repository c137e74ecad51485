package alarmrule

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// Pattern is the path of a resource or resource instance in which one instance ID may be the wildcard
// *. The zero Pattern means no path.
type Pattern struct {
	path lwm2m.Path // the path, with 0 in place of the wildcard
	star int        // the index of the wildcard segment, 1 or 3; 0 if there is no wildcard
}

// ParsePattern parses a resource path with at most one wildcard instance, such as /3/0/9, /3303/*/5700
// or /3/0/7/*.
func ParsePattern(text string) (p Pattern, err error) {
	parts := strings.Split(strings.Trim(strings.TrimSpace(text), "/"), "/")
	if i := slices.Index(parts, "*"); i%2 == 1 {
		p.star = i
		parts[i] = "0"
	}
	p.path, err = lwm2m.ParsePath("/" + strings.Join(parts, "/"))
	if err != nil || p.path.Len() < 3 {
		return Pattern{}, fmt.Errorf("%.40q is not a resource path; use, for example, /3/0/9 or /3303/*/5700; at most one * is allowed, "+
			"in place of an instance ID", text)
	}
	return p, nil
}

// IsZero reports whether the pattern is empty and has no path.
func (p Pattern) IsZero() bool { return p.path.IsRoot() }

// HasStar reports whether the pattern has a wildcard, in which case a rule evaluates each matching
// instance separately.
func (p Pattern) HasStar() bool { return p.star != 0 }

// First returns the pattern's path with the wildcard, if any, replaced by instance 0.
func (p Pattern) First() lwm2m.Path { return p.path }

// Matches reports whether path matches the pattern.
func (p Pattern) Matches(path lwm2m.Path) bool {
	return path.Len() == p.path.Len() && path.Object() == p.path.Object() && path.Resource() == p.path.Resource() &&
		p.hasInstance(path.Instance()) && (p.star == 3 || path.ResourceInstance() == p.path.ResourceInstance())
}

func (p Pattern) hasInstance(id uint16) bool { return p.star == 1 || id == p.path.Instance() }

// listedInstances returns the IDs of the object instances in a device's object list that match the
// pattern.
func (p Pattern) listedInstances(objects []link.Object) (list []uint16) {
	for _, o := range objects {
		if o.Path.IsInstance() && o.Path.Object() == p.path.Object() && p.hasInstance(o.Path.Instance()) {
			list = append(list, o.Path.Instance())
		}
	}
	return list
}

// inInstance returns the pattern's path within the object instance id. A wildcard for the resource
// instance becomes 0.
func (p Pattern) inInstance(id uint16) lwm2m.Path {
	return lwm2m.NewPath(p.path.Object(), id, p.path.Resource(), p.path.ResourceInstance()).Prefix(p.path.Len())
}

func (p Pattern) String() string {
	if p.IsZero() {
		return ""
	}
	parts := strings.Split(p.path.String(), "/")
	if p.HasStar() {
		parts[p.star+1] = "*"
	}
	return strings.Join(parts, "/")
}

// MarshalText implements encoding.TextMarshaler.
func (p Pattern) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (p *Pattern) UnmarshalText(text []byte) (err error) {
	*p, err = ParsePattern(string(text))
	return err
}
