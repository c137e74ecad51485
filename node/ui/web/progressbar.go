package web

import "strconv"

// BarSegment is a part of the progress bar. X and Width are percentages.
type BarSegment struct{ Kind, X, Width string }

// BarPercent formats a position or width in a progress bar as a percentage.
func BarPercent(f float64) string { return strconv.FormatFloat(f, 'f', 2, 64) + "%" }
