package source

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"dormouse/node/api"
	"dormouse/node/core/table"
)

// headerZone is the time zone that the name of a column of times or dates states, as in "Time (UTC)". A title or a
// column of zones can state one too.
type headerZone struct {
	place    string // where the file states the zone, for messages
	zone     *time.Location
	nickname string // such as CET, which people also use for summer time

	checkedDay int64 // the beginning of the last day on which the zone of the options agreed
}

var (
	utcInName      = regexp.MustCompile(`(?:(?:^|\PL)(?i:utc|gmt)|\p{Ll}(?:UTC|Utc|GMT))( ?[+-] ?[0-9:]+|$|\PL)`)
	locationInName = regexp.MustCompile(`[A-Z][a-z]+(/[A-Z][A-Za-z_-]+)+`)
	capitalsInName = regexp.MustCompile(`[A-Z]+`)
)

// findHeaderZone returns the zone that the header states, or nil.
func (l *layout) findHeaderZone() *headerZone {
	for _, column := range []int{l.time, l.date} {
		if column == absent {
			continue
		}
		zone, nickname := zoneInName(l.columnName(column))
		if zone != nil {
			return &headerZone{place: "the name of the column " + quote(l.columnName(column)), zone: zone, nickname: nickname, checkedDay: -1}
		}
	}
	return nil
}

func zoneInName(name string) (zone *time.Location, nickname string) {
	location := locationInName.FindString(name)
	zone, err := api.LoadZone(location)
	if location != "" && err == nil {
		return zone, ""
	}
	for _, word := range capitalsInName.FindAllString(name, -1) {
		hours, isKnown := zoneNicknames[word]
		if isKnown {
			return time.FixedZone(word, hours*3600), word
		}
	}
	match := utcInName.FindStringSubmatch(name)
	if match == nil {
		return nil, ""
	}
	var s stamp
	c := scanner{rest: strings.ReplaceAll(match[1], " ", "")}
	c.zone(&s, true)
	if s.offset == 0 || c.isWrong {
		return time.UTC, ""
	}
	return time.FixedZone(time.Unix(0, 0).In(time.FixedZone("", s.offset)).Format("-07:00"), s.offset), ""
}

// checkHeaderZone returns a cause if the header states another zone for a local time than the options do.
func (l *layout) checkHeaderZone(wall int64) (cause string) {
	h := l.headerZone
	day := wall - wall%millisPerDay
	if h == nil || h.checkedDay == day {
		return ""
	}
	if h.agreesWith(l.zone, day) {
		h.checkedDay = day
		return ""
	}
	return h.objection(l.zone)
}

// zoneInCell returns the zone that a cell states, or nil. A name such as "(UTC+01:00) Berlin" states none, because it
// has the offset of the winter throughout the year.
func zoneInCell(text, place string) *headerZone {
	if strings.HasPrefix(text, "+") || strings.HasPrefix(text, "-") {
		text = "UTC" + text
	}
	zone, nickname := zoneInName(text)
	if zone == nil || strings.HasPrefix(text, "(") {
		return nil
	}
	return &headerZone{place: place, zone: zone, nickname: nickname, checkedDay: -1}
}

// checkRowZone returns a cause if a row has a local time, and states another zone for it than the options do.
func (r *Reader) checkRowZone(cells []table.Value, s *stamp, day int64) (cause string) {
	l := r.layout
	if l.zoneColumn == absent || l.zoneColumn >= len(cells) || l.zone == nil || s.hasOffset || len(cells[l.zoneColumn].Text) > maxName {
		return ""
	}
	text := cells[l.zoneColumn].Text
	h, isKnown := r.rowZones[text]
	if !isKnown {
		if len(r.rowZones) == maxMeanings {
			clear(r.rowZones)
		}
		h = zoneInCell(text, "the column "+quote(l.columnName(l.zoneColumn)))
		r.rowZones[strings.Clone(text)] = h
	}
	if h == nil || h.agreesWith(l.zone, day) {
		return ""
	}
	wall := day + s.clock
	offset := offsetAt(wall-offsetAt(wall, h.zone), h.zone)
	if offsetAt(wall-offset, l.zone) == offset { // a fixed offset is right for only a part of a day on which the clocks change
		return ""
	}
	return h.objection(l.zone)
}

// objection returns the cause why local times cannot be read in the zone of the options.
func (h *headerZone) objection(zone *time.Location) string {
	remedy := "set the option timeZone to " + h.zone.String()
	if h.nickname != "" {
		remedy = "specify a zone that uses " + h.nickname + " with the option timeZone"
	}
	return fmt.Sprintf("%s states another time zone than %s: %s, or correct the file if it is wrong", h.place, zone, remedy)
}

func (h *headerZone) agreesWith(zone *time.Location, day int64) bool {
	stated := offsetAt(day, h.zone)
	if h.nickname == "" {
		return offsetAt(day, zone) == stated && offsetAt(day+millisPerDay, zone) == offsetAt(day+millisPerDay, h.zone)
	}
	january := time.Date(time.UnixMilli(day).UTC().Year(), time.January, 1, 0, 0, 0, 0, time.UTC)
	if strings.HasSuffix(h.nickname, "ST") || strings.HasSuffix(h.nickname, "SZ") { // a summer time
		return offsetAt(january.AddDate(0, 6, 0).UnixMilli(), zone) == stated
	}
	return offsetAt(january.UnixMilli(), zone) == stated
}
