package source

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"dormouse/node/api"
)

// headerZone is the time zone that the name of a column of times or dates states, as in "Time (UTC)".
type headerZone struct {
	column   int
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
			return &headerZone{column: column, zone: zone, nickname: nickname, checkedDay: -1}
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
	remedy := "set the option timeZone to " + h.zone.String()
	if h.nickname != "" {
		remedy = "specify a zone that uses " + h.nickname + " with the option timeZone"
	}
	return fmt.Sprintf("the name of the column %s states another time zone than %s: %s, or rename the column if its name is wrong",
		quote(l.columnName(h.column)), l.zone, remedy)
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
