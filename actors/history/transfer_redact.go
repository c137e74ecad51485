package history

import (
	"dormouse/actors/changelog"
	"dormouse/codec/series"
)

// The credentials in URLs are secrets of the old tenant, so a transfer redacts them in all texts that it moves.

func redactReport(r *series.Report) {
	r.Text = changelog.BlankURLs(r.Text)
	r.Other = changelog.BlankURLsOfJSON(r.Other)
}

// redactPoint redacts a measurement in place, and returns its redacted shape.
func redactPoint(p *series.Point, shape *series.Shape) *series.Shape {
	p.Other = changelog.BlankURLsOfJSON(p.Other)
	other := changelog.BlankURLs(shape.Other)
	if other == shape.Other {
		return shape
	}
	return &series.Shape{Type: shape.Type, Series: shape.Series, Other: other}
}
