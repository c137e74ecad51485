package observe

import (
	"slices"

	"dormouse/codec/wire"
)

// AnyRenewal reports whether any [Mark] (the record of an observation's newest notification) has state about
// renewing the observation. If so, the marks must be encoded with [AppendRenewalMarks].
func AnyRenewal(marks []Mark) bool {
	return slices.ContainsFunc(marks, func(m Mark) bool { return m.Renewal != RenewalState{} })
}

// AppendRenewalMarks appends the encoded marks, which record each observation's newest notification, to dst.
// It extends the encoding of [AppendSeenMarks] with the state about renewing each observation, and is used
// from format level 5 on.
func AppendRenewalMarks(dst []byte, marks []Mark) []byte {
	for i := range marks {
		dst = marks[i].Renewal.Append(AppendSeenMarks(dst, marks[i:i+1]))
	}
	return dst
}

// ParseRenewalMarks decodes the marks that AppendRenewalMarks encoded. It consumes all remaining bytes
// of f.
func ParseRenewalMarks(f *wire.Fields) (marks []Mark) {
	for f.Len() > 0 {
		m := parseSeenMark(f)
		m.Renewal = ParseRenewalState(f)
		marks = append(marks, m)
	}
	return marks
}
