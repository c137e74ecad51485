package rule

import (
	"errors"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/notation"
)

// Last looks up the last known value of another resource of the same device. ok is false if no value is
// known. The function must not block.
type Last func(lwm2m.Path) (v lwm2m.Value, ok bool)

// Verdict is the result of evaluating a rule for a value.
type Verdict uint8

const (
	Unclear Verdict = iota // the value cannot be compared: it has the wrong type, or the other resource has no value
	Fails
	Holds
	TooCostly // the Budget has too few steps left to evaluate the rule
)

func verdict(holds bool) Verdict {
	if holds {
		return Holds
	}
	return Fails
}

// Test evaluates the rule for the value v. The callback last looks up the last known values of other
// resources, and may be nil if none are known. The result is Unclear if the evaluation could take more than
// MaxSteps.
func (r *Rule) Test(v lwm2m.Value, last Last) Verdict {
	if verdict := new(Budget).Test(r, v, last); verdict != TooCostly {
		return verdict
	}
	return Unclear
}

// test evaluates the rule for v without limiting the cost.
func (r *Rule) test(v lwm2m.Value, last Last) Verdict {
	v = notation.Stored(v)
	switch r.Type {
	case Number:
		n, ok := notation.Number(v)
		if !ok {
			return Unclear
		}
		return r.ordered(notation.Compare(notation.Stored(n), r.number))
	case Date:
		at, ok := notation.Time(v)
		if !ok {
			return Unclear
		}
		if r.day {
			at = at.UTC().Truncate(24 * time.Hour)
		}
		return r.ordered(at.Compare(r.at))
	case ObjectLink:
		if last == nil {
			return Unclear
		}
		other, ok := last(r.link)
		if !ok {
			return Unclear
		}
		return verdict(same(v, notation.Stored(other)) == (r.Comparison == Equals))
	case Regex:
		return verdict(r.expr.compiled().MatchString(v.String()) == (r.Comparison == Matches))
	}
	return verdict(r.text(v) == (r.Comparison == Equals))
}

// ordered applies the rule's comparison operator to c, which is negative, zero or positive if the
// tested value is less than, equal to or greater than the rule's value.
func (r *Rule) ordered(c int) Verdict {
	switch r.Comparison {
	case Greater:
		return verdict(c > 0)
	case Lower:
		return verdict(c < 0)
	case GreaterOrEqual:
		return verdict(c >= 0)
	case LowerOrEqual:
		return verdict(c <= 0)
	case Equals:
		return verdict(c == 0)
	}
	return verdict(c != 0)
}

// text reports whether the text of v equals the rule's value. Booleans are compared ignoring case,
// because users also write "True".
func (r *Rule) text(v lwm2m.Value) bool {
	if v.Kind() == lwm2m.KindBoolean {
		return strings.EqualFold(v.String(), strings.TrimSpace(r.Value))
	}
	return v.String() == r.Value
}

// same reports whether a and b are equal. Values of different kinds are equal if they represent the
// same number or have the same text.
func same(a, b lwm2m.Value) bool {
	if a.Kind() == b.Kind() {
		return a == b
	}
	x, ok := notation.Number(a)
	y, fine := notation.Number(b)
	return ok && fine && notation.Compare(notation.Stored(x), notation.Stored(y)) == 0 || a.String() == b.String()
}

// Groups holds the validation rules of a resource. A value is valid if it satisfies all rules of at
// least one group, or if there are no rules.
type Groups [][]*Rule

// Broken is the error that Groups.Check returns for an invalid value. Rules holds the first rule of
// each group that the value does not satisfy.
type Broken struct {
	Value lwm2m.Value
	Rules []*Rule
}

func (b *Broken) Error() string {
	texts := make([]string, len(b.Rules))
	for i, r := range b.Rules {
		texts[i] = r.String()
		if r.Type == ObjectLink {
			texts[i] += " (its last known value)"
		}
	}
	value := b.Value.String()
	if len(value) > 100 {
		value = strings.ToValidUTF8(value[:100], "") + "…"
	}
	return "the value " + value + " breaks the validation rule: " + strings.Join(texts, ", or ")
}

// Check returns nil if v satisfies all rules of at least one group. Otherwise it returns a *Broken, or
// ErrTooCostly if the rules need more than MaxSteps. A rule that cannot be evaluated for v counts as
// not satisfied.
func (g Groups) Check(v lwm2m.Value, last Last) error { return g.CheckWithin(new(Budget), v, last) }

// ErrTooCostly is returned if no group accepts a value and at least one rule could not be evaluated
// within the Budget.
var ErrTooCostly = errors.New("the validation rules are too expensive to evaluate for this value: shorten the value, or simplify the rules")

// CheckWithin is like Check, but charges the work to the budget b, which several values can share. It
// returns ErrTooCostly if no group accepts v and the budget was too small for a rule.
func (g Groups) CheckWithin(b *Budget, v lwm2m.Value, last Last) error {
	var broken []*Rule
	tooCostly := false
	for _, group := range g {
		failed := false
		for _, r := range group {
			verdict := b.Test(r, v, last)
			failed = verdict != Holds
			if failed {
				broken = append(broken, r)
				tooCostly = tooCostly || verdict == TooCostly
				break
			}
		}
		if !failed {
			return nil
		}
	}
	if tooCostly {
		return ErrTooCostly
	}
	if len(broken) == 0 {
		return nil
	}
	return &Broken{v, broken}
}
