package progressbar

import "strconv"

// Segment is a part of the progress bar. X and Width are percentages.
type Segment struct{ Kind, X, Width string }

func Percent(f float64) string { return strconv.FormatFloat(f, 'f', 2, 64) + "%" }
