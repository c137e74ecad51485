package progressbar

import "strconv"

// Segment is a part of the progress bar. X and Width are percentages.
type Segment struct{ Kind, X, Width string }

// Percent formats a position or width in a progress bar as a percentage.
func Percent(f float64) string { return strconv.FormatFloat(f, 'f', 2, 64) + "%" }
