package rule

import "dormouse/codec/lwm2m"

// MaxSteps limits the total work of the rules that share a Budget. A step is one regular expression
// instruction applied to one byte, and takes about 10 ns at worst.
const MaxSteps = 5_000_000

// compileSteps is the cost, in steps, of compiling one regular expression instruction.
const compileSteps = 100

// Budget limits the total work of evaluating rules for one message or command. The zero Budget has
// MaxSteps steps available.
type Budget struct{ spent int }

// Test evaluates the rule r for v like Rule.Test, and charges the cost to the budget. If the evaluation
// could take more steps than remain, it returns TooCostly and charges nothing.
func (b *Budget) Test(r *Rule, v lwm2m.Value, last Last) Verdict {
	steps := r.steps(v)
	if steps > MaxSteps-b.spent {
		return TooCostly
	}
	b.spent += steps
	return r.test(v, last)
}

// steps returns the worst-case cost, in steps, of evaluating the rule for v.
func (r *Rule) steps(v lwm2m.Value) int {
	length := len(v.Text())
	switch {
	case v.Kind() == lwm2m.KindOpaque:
		length *= 2 // opaque values are compared as hexadecimal text
	case length == 0 && r.expr != nil:
		length = len(v.String())
	}
	if r.Size() > MaxPattern { // only an earlier release can have stored such a large pattern
		length += compileSteps
	}
	return min(length+1, MaxSteps+1) * max(1, r.Size())
}
