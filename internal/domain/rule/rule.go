// Package rule evaluates conditions on resource values. Rules decide whether a value may be written to
// a resource, and whether a received value raises an alarm.
//
//	rule    a type, a comparison and a value, such as number, greater, 5
//	group   a list of rules that must all hold
//	groups  a list of groups, of which at least one must hold
//
// A rule is validated when it is created, so evaluation never encounters a malformed rule. The result
// depends only on the value and on the last known values of other resources. Regular expressions use
// RE2 syntax, and a Budget limits their cost. Before numbers are compared, they are rounded in the same
// way as stored measurements.
package rule

import (
	"fmt"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/notation"
)

// Limits on the size and number of rules.
const (
	MaxValue  = 1000 // the maximum length of a rule's value in bytes
	MaxGroups = 20
	MaxRules  = 20 // the maximum number of rules in a group
	// MaxPattern limits the regular expression of a newly saved rule, measured in compiled instructions (see
	// [Rule.Size]). The constructor [New] does not enforce the limit, because rules that are already stored
	// may be larger.
	MaxPattern = 2500
)

// The rule types and comparisons, as spelled in JSON. Parsing ignores case, spaces, underscores and
// hyphens.
const (
	Date       = "date"
	Number     = "number"
	ObjectLink = "objectLink"
	Regex      = "regex"
	String     = "string"

	Greater        = "greater"
	Lower          = "lower"
	Equals         = "equals"
	EqualsNot      = "equalsNot"
	GreaterOrEqual = "greaterOrEqual"
	LowerOrEqual   = "lowerOrEqual"
	Matches        = "matches"
	MatchesNot     = "matchesNot"
)

// comparisons lists the comparisons that each rule type allows. The variable words holds the wording of each
// comparison in messages.
var (
	ordered     = []string{Greater, Lower, Equals, EqualsNot, GreaterOrEqual, LowerOrEqual}
	equality    = []string{Equals, EqualsNot}
	comparisons = map[string][]string{
		Date: ordered, Number: ordered, ObjectLink: equality, String: equality, Regex: {Matches, MatchesNot},
	}
	types = []string{Date, Number, ObjectLink, Regex, String}
	words = map[string]string{
		Greater: "greater than", Lower: "lower than", Equals: "equal to", EqualsNot: "not equal to",
		GreaterOrEqual: "greater than or equal to", LowerOrEqual: "lower than or equal to",
		Matches: "a match of", MatchesNot: "not a match of", ObjectLink: "object link",
	}
)

// Rule is a condition that compares a resource's value with a constant, a regular expression, or the
// last known value of another resource.
type Rule struct {
	Type, Comparison, Value string // the rule's definition, as written in JSON

	number lwm2m.Value
	at     time.Time
	day    bool // at is a date without a time, and stands for the whole UTC day
	expr   *pattern
	link   lwm2m.Path
}

// Fault is the error that New returns for an invalid field of a rule's definition.
type Fault struct {
	Member string // the invalid JSON field: "type", "rule" or "value"
	Text   string
}

func (f *Fault) Error() string { return f.Member + ": " + f.Text }

// New validates a rule's definition and returns the rule. kind is the data type of the resource that
// the rule applies to, or KindNone if unknown. Every error is a *Fault.
func New(kind lwm2m.Kind, type_, comparison, value string) (*Rule, error) {
	r := &Rule{Value: value}
	r.Type = find(types, type_)
	if r.Type == "" {
		return nil, &Fault{"type", fmt.Sprintf("%q is not valid: it must be one of %s", type_, strings.Join(types, ", "))}
	}
	r.Comparison = find(comparisons[r.Type], comparison)
	if r.Comparison == "" {
		return nil, &Fault{"rule", fmt.Sprintf("%q is not valid: it must be one of %s for a %s rule", comparison, strings.Join(comparisons[r.Type], ", "), r.Type)}
	}
	if !suits(r.Type, kind) {
		return nil, &Fault{"type", fmt.Sprintf("a %s rule cannot be applied to a resource of type %s", r.Type, kind)}
	}
	if len(value) > MaxValue {
		return nil, &Fault{"value", fmt.Sprintf("has %d bytes, but the limit is %d", len(value), MaxValue)}
	}
	if text := r.prepare(kind); text != "" {
		return nil, &Fault{"value", text}
	}
	return r, nil
}

// find returns the entry of list that equals s, ignoring case, spaces, underscores and hyphens. It
// returns "" if there is no such entry.
func find(list []string, s string) string {
	plain := strings.NewReplacer(" ", "", "_", "", "-", "")
	for _, word := range list {
		if strings.EqualFold(plain.Replace(s), word) {
			return word
		}
	}
	return ""
}

// Choice is a rule type together with the comparisons that it allows.
type Choice struct {
	Type        string
	Comparisons []string
}

// Choices returns the rule types and comparisons that a user can choose for a resource of the given
// data type.
func Choices(kind lwm2m.Kind) (list []Choice) {
	for _, t := range []string{Number, Date, String, Regex, ObjectLink} {
		if suits(t, kind) {
			list = append(list, Choice{t, comparisons[t]})
		}
	}
	return list
}

// suits reports whether a rule of the given type can be applied to a resource of the given data type.
// Number rules also apply to a Boolean (0 or 1) and a Time (seconds). Date rules also apply to
// integers, because firmware often reports times that way.
func suits(type_ string, kind lwm2m.Kind) bool {
	switch kind {
	case lwm2m.KindOpaque, lwm2m.KindObjlnk, lwm2m.KindCorelnk:
		return type_ != Date && type_ != Number
	case lwm2m.KindFloat, lwm2m.KindBoolean:
		return type_ != Date
	}
	return true
}

// prepare parses the rule's Value according to the rule's type. It returns an error message, or "" if
// the value is valid.
func (r *Rule) prepare(kind lwm2m.Kind) string {
	trimmed := strings.TrimSpace(r.Value)
	switch r.Type {
	case Number:
		n, ok := notation.Number(lwm2m.String(trimmed))
		if !ok {
			return fmt.Sprintf("%q is not a number", r.Value)
		}
		if n.Kind() == lwm2m.KindFloat && (kind == lwm2m.KindInteger || kind == lwm2m.KindUnsigned) {
			return fmt.Sprintf("%q must be an integer, because the resource has an integer type", r.Value)
		}
		r.number = notation.Stored(n)
	case Date:
		at, err := platform.ParseTime(trimmed)
		if err != nil {
			return fmt.Sprintf("%q is not a date such as 2026-01-31 or 2026-01-31T12:00:00Z", r.Value)
		}
		r.at = at
		r.day = len(trimmed) == len(time.DateOnly)
	case ObjectLink:
		p, err := lwm2m.ParsePath(trimmed)
		if err != nil || p.Len() < 3 {
			return fmt.Sprintf("%q is not a resource path such as /3/0/15", r.Value)
		}
		r.link = p
	case Regex:
		expr, err := parsePattern(r.Value)
		if err != nil {
			return fmt.Sprintf("%q is not a valid RE2 regular expression: %s", r.Value, strings.TrimPrefix(err.Error(), "error parsing regexp: "))
		}
		r.expr = expr
	}
	return ""
}

// String describes the rule in words, for example `number greater than "5"`.
func (r *Rule) String() string {
	name := r.Type
	if name == ObjectLink {
		name = words[name]
	}
	return name + " " + words[r.Comparison] + " " + fmt.Sprintf("%q", r.Value)
}
