package rule

import (
	"regexp"
	"regexp/syntax"
	"sync"
)

// pattern is a lazily compiled regular expression. It is compiled only when a Budget first allows a
// match, so that loading a rule is cheap even if the compiled program is large.
type pattern struct {
	size     int // the number of instructions in the compiled program
	compiled func() *regexp.Regexp
}

// parsePattern parses a regular expression that must match the entire text of a value.
func parsePattern(text string) (*pattern, error) {
	if _, err := syntax.Parse(text, syntax.Perl); err != nil { // parse it unwrapped first, so that it cannot close the group added below
		return nil, err
	}
	whole := `\A(?:` + text + `)\z`
	tree, err := syntax.Parse(whole, syntax.Perl)
	if err != nil {
		return nil, err
	}
	// MustCompile cannot panic, because compiling fails only if parsing fails.
	return &pattern{programSize(tree), sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(whole) })}, nil
}

// programSize returns the number of instructions that the regular expression compiles to. The result
// may be slightly too high.
func programSize(re *syntax.Regexp) int {
	parts := 0
	for _, sub := range re.Sub {
		parts += programSize(sub)
	}
	switch re.Op {
	case syntax.OpLiteral:
		return len(re.Rune)
	case syntax.OpConcat:
		return parts
	case syntax.OpAlternate:
		return parts + len(re.Sub)
	case syntax.OpCapture, syntax.OpStar:
		return parts + 2
	case syntax.OpRepeat:
		if re.Max < 0 {
			return max(1, re.Min)*parts + 2
		}
		return re.Max*parts + re.Max - re.Min + 1
	}
	return parts + 1
}

// Size returns the number of instructions in the rule's regular expression, with repetitions expanded.
// It returns 0 for other types of rules and for a nil rule.
func (r *Rule) Size() int {
	if r == nil || r.expr == nil {
		return 0
	}
	return r.expr.size
}
