package schedules

import (
	"cmp"
	"fmt"
	"math/bits"
	"strconv"
	"strings"

	"github.com/robfig/cron/v3"

	"dormouse/codec/format"
	"dormouse/internal/util/human"
	"dormouse/node/api/access"
)

// A pitfall is a valid cron expression that runs at other times than it seems to say. It cannot be saved,
// but a schedule that already has one keeps its times.

// checkTimes rejects a changed cron expression that has a pitfall, and one that the other nodes might not parse.
func (s *Service) checkTimes(d, stored *Definition) error {
	pitfall := cronPitfall(d.Cron)
	switch {
	case pitfall != "" && d.Cron != stored.Cron:
		return invalid("cron", "%s", pitfall)
	case withSundayAsZero(d.Cron) != d.Cron:
		return format.Require(s.o.Group.FormatLevel(), format.Ninth, "use 7 for Sunday, or a range that ends on Sunday, in a cron expression")
	}
	return nil
}

// Misleading is a stored schedule whose times have a pitfall.
type Misleading struct{ Tenant, Name, Advice string }

// Misleading returns the schedules of all tenants that run at other times than their definitions seem to say.
func (s *Service) Misleading() (found []Misleading, err error) {
	tenants, err := s.o.Tenants()
	for _, tenant := range tenants {
		list, listErr := s.Entries(access.Named(tenant))
		err = cmp.Or(err, listErr)
		for _, d := range list {
			if advice := cronPitfall(d.Record.Cron); advice != "" {
				found = append(found, Misleading{d.Tenant, d.Name, advice})
			}
		}
	}
	return found, err
}

// cronField describes one of the five fields of a cron expression.
type cronField struct {
	unit, cycle string // the field counts the units of a cycle, such as the minutes of an hour
	first, last int
	option      cron.ParseOption
}

var (
	minuteField  = cronField{"minute", "hour", 0, 59, cron.Minute}
	hourField    = cronField{"hour", "day", 0, 23, cron.Hour}
	dayField     = cronField{"day", "month", 1, 31, cron.Dom}
	monthField   = cronField{"month", "year", 1, 12, cron.Month}
	weekdayField = cronField{"day", "week", 0, 6, cron.Dow}
	cronFields   = []cronField{minuteField, hourField, dayField, monthField, weekdayField}
)

// values returns the sorted values that a text selects in the field, or nil if the text is not valid.
func (f cronField) values(text string) (values []int) {
	if strings.Contains(text, "=") { // the library would look for a time zone
		return nil
	}
	parsed, err := cron.NewParser(f.option).Parse(text)
	s, isSpec := parsed.(*cron.SpecSchedule)
	if err != nil || !isSpec {
		return nil
	}
	set := map[cron.ParseOption]uint64{cron.Minute: s.Minute, cron.Hour: s.Hour, cron.Dom: s.Dom, cron.Month: s.Month, cron.Dow: s.Dow}[f.option]
	for ; set != 0 && bits.TrailingZeros64(set) <= f.last; set &= set - 1 {
		values = append(values, bits.TrailingZeros64(set))
	}
	return values
}

// isAny reports whether the text of a field sets no condition.
func isAny(text string) bool { return text == "*" || text == "?" || text == "*/1" }

// cronPitfall describes the first pitfall of a valid expression and its remedy, or returns "".
func cronPitfall(expression string) string {
	fields := strings.Fields(withSundayAsZero(expression))
	if len(fields) != len(cronFields) { // such as @daily
		return ""
	}
	cause := cmp.Or(dayPitfall(strings.Fields(expression)), itemPitfall(fields))
	if cause == "" {
		return ""
	}
	return fmt.Sprintf("The cron expression %.64q %s", expression, cause)
}

func dayPitfall(fields []string) string {
	day, weekday := fields[2], fields[4]
	switch {
	case !isAny(day) && !isAny(weekday):
		return "runs on each of its days of the month, and also on each of its days of the week, not only when both match. " +
			"Write * in one of these two fields. To run on both kinds of days, add a second schedule."
	case day == "?" && !isAny(weekday) && strings.ContainsAny(weekday, "1234567"):
		return "has a question mark, as in Quartz, where 1 is Sunday. Here, 1 is Monday. " +
			"Write the days of the week as names, such as MON, or write * for the question mark."
	}
	return ""
}

// itemPitfall examines each item in the comma-separated lists of the fields.
func itemPitfall(fields []string) string {
	for i, f := range cronFields {
		for item := range strings.SplitSeq(fields[i], ",") {
			span, _, _ := strings.Cut(item, "/")
			if !isAny(fields[i]) && (isAny(item) || strings.HasPrefix(span, "*-") || strings.HasPrefix(span, "?-")) {
				return fmt.Sprintf("selects every %s with %.20s. Write either * alone, or only values and ranges.", f.unit, fields[i])
			}
			if cause := f.stepPitfall(item); cause != "" {
				return cause
			}
		}
	}
	return ""
}

// stepPitfall reports a step that does not yield its interval. A step after an explicit range need not continue into the
// next cycle, because the range says where it ends.
func (f cronField) stepPitfall(item string) string {
	span, stepText, _ := strings.Cut(item, "/")
	step, err := strconv.Atoi(stepText)
	if err != nil {
		return ""
	}
	values := f.values(item)
	length := f.last - f.first + 1
	isEven := step*len(values) == length && (f != dayField || step == 1) // months differ in length
	if isEven || strings.Contains(span, "-") && len(values) > 1 {
		return ""
	}
	selected := strings.ReplaceAll(strings.Trim(fmt.Sprint(values), "[]"), " ", ",")
	advice := fmt.Sprintf("does not run at intervals of %s, because a step starts again in each %s, so %.20s selects only %s. If you mean that, write %[4]s instead.",
		human.Count(int64(step), f.unit), f.cycle, item, selected)
	switch {
	case f == minuteField && step > length:
		return advice + " For longer intervals, use the hour field, as in \"0 */2 * * *\". For 90 minutes, add two schedules, \"0 */3 * * *\" and \"30 1/3 * * *\"."
	case f == hourField && step > length, f == dayField, f == weekdayField:
		return advice + " For runs that are several days apart, name the days, as in \"0 3 * * MON,WED,FRI\" or \"0 3 1,15 * *\"."
	}
	return advice + fmt.Sprintf(" For even intervals, write */N with an N that divides %d.", length)
}
