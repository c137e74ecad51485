package alarmrule

import (
	"math"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"dormouse/internal/domain/filter"
)

// band holds the upper and lower thresholds of one severity level of an alarm rule, as they apply to one
// device. An absent threshold is NaN, so no value exceeds it.
type band struct {
	above, below float64
	uncertainty  float64 // the true value of the compared reading may be this much higher or lower
}

// isExceededBy reports whether the reading x is certainly above the upper threshold or below the lower one,
// even allowing for the reading's uncertainty.
func (b band) isExceededBy(x float64) bool {
	return x-b.uncertainty > b.above || x+b.uncertainty < b.below
}

// mayBeExceededBy reports whether the reading x could be above the upper threshold or below the lower one,
// given the reading's uncertainty.
func (b band) mayBeExceededBy(x float64) bool {
	return x+b.uncertainty > b.above || x-b.uncertainty < b.below
}

// hasInside reports whether x is within both limits, and at least margin away from each.
func (b band) hasInside(x, margin float64) bool {
	return !(difference(b.above, x) < margin) && !(difference(x, b.below) < margin)
}

// nearest returns the limit that x has exceeded or, if x is within the limits, the closer one.
func (b band) nearest(x float64) float64 {
	if math.IsNaN(b.below) || b.above-x < x-b.below {
		return b.above
	}
	return b.below
}

// limits holds the upper and lower limits of each level of a rule, as they apply to one device.
type limits [MaxLevels]band

func (l *limits) anyPassedBy(x float64) bool {
	return slices.ContainsFunc(l[:], func(b band) bool { return b.isExceededBy(x) })
}

// setUncertainty sets the margin of error, u, that later comparisons of a reading with these thresholds allow
// for.
func (l *limits) setUncertainty(u float64) {
	for i := range l {
		l[i].uncertainty = u
	}
}

// isUnclear reports whether the reading x is too imprecise to evaluate: for each of the alarm rule's first n
// severity levels, its margin of error spans a threshold.
func (l *limits) isUnclear(x float64, n int) bool {
	return !slices.ContainsFunc(l[:n], func(b band) bool { return b.isExceededBy(x) || !b.mayBeExceededBy(x) })
}

// fingerprint mixes the limits into the hash h and returns the result, which is used to detect changed
// limits.
func (l *limits) fingerprint(h uint64) uint64 {
	for _, b := range l {
		for _, x := range [...]float64{b.above, b.below} {
			h = bits.RotateLeft64((h^math.Float64bits(x))*0x9e3779b97f4a7c15, 31)
		}
	}
	return h
}

// limitsFor returns the alarm rule's thresholds for one device. A threshold can refer to a field of the
// device's managed object, in which case it is looked up there.
//
// The result lacking names such a field if it is not a number, or if it is missing and has no default. It is
// empty if all thresholds are available.
func (r *Rule) limitsFor(d Subject) (all limits, lacking string) {
	var fragments []byte
	if r.hasFields {
		_, fragments = d.ManagedObject()
	}
	resolve := func(l *Limit) float64 {
		if !l.hasField() {
			return l.byDefault()
		}
		raw := FieldAt(fragments, l.Field)
		text, _ := filter.AppendPlain(nil, raw)
		x, err := strconv.ParseFloat(strings.TrimSpace(string(text)), 64)
		if err == nil && !math.IsNaN(x) && !math.IsInf(x, 0) {
			return x
		}
		if l.Default == nil || raw != nil && string(raw) != "null" {
			lacking = l.Field
		}
		return l.byDefault()
	}
	for i := range all {
		all[i] = (band{above: none, below: none})
		if i < len(r.Levels) {
			all[i] = band{above: resolve(r.Levels[i].Above), below: resolve(r.Levels[i].Below)}
		}
	}
	return all, lacking
}

// ThresholdFields returns the fields of a managed object from which the rule takes thresholds.
func (r *Rule) ThresholdFields() (fields []string) {
	for _, level := range r.Levels {
		for _, l := range []*Limit{level.Above, level.Below} {
			if l.hasField() && !slices.Contains(fields, l.Field) {
				fields = append(fields, l.Field)
			}
		}
	}
	return fields
}

// none is NaN, and represents a missing value or limit.
var none = math.NaN()

func (l *Limit) hasField() bool { return l != nil && l.Field != "" }

func (l *Limit) byDefault() float64 {
	if l == nil || l.Default == nil {
		return none
	}
	return *l.Default
}

// FieldAt returns the raw value at a dot-separated path, such as "limits.warm", in a JSON object. It
// returns nil if the path does not exist.
func FieldAt(object []byte, field string) []byte {
	for wanted := range strings.SplitSeq(field, ".") {
		var found []byte
		filter.Members(object, func(name, value []byte) bool {
			if string(name) == wanted {
				found = value
			}
			return found == nil
		})
		object = found
	}
	return object
}

// difference returns a - b without binary floating-point noise. For example, 20.3 - 20.1 gives exactly
// 0.2, which does not exceed a limit of 0.2.
func difference(a, b float64) float64 { return roundLike(a-b, max(math.Abs(a), math.Abs(b))) }

// roundLike removes floating-point noise from x, which was computed from numbers of the given size. It rounds
// x at the position of the 14th significant digit of size. If size is not between 1e-9 and 1e13, x is
// returned unchanged, so only fractional digits are ever rounded.
func roundLike(x, size float64) float64 {
	if !(size > 1e-9 && size < 1e13) {
		return x
	}
	scale := math.Pow10(13 - int(math.Floor(math.Log10(size))))
	return math.Round(x*scale) / scale
}
