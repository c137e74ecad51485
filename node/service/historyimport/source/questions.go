package source

import (
	"cmp"
	"context"
	"fmt"
	"slices"
)

// The import reports only the first thing that is ambiguous about a row. To find all of them at once, this file reads a sample
// again and again, each time with a provisional answer to one more question.

// Question is an option without which a sample cannot be read.
type Question struct {
	Option  string
	Answers []Answer // those that fit the sample; for the time zone, only the one that the user has given
}

// Answer is a value of an option with its effect.
type Answer struct {
	Value   string
	Example *Example // what this answer makes of the first reading on which the answers disagree; nil if no reading can be read
}

// Conventions are the names of the options that decide about ambiguous cells.
var Conventions = []string{"timeFormat", "timeZone", "repeatedHour", "midnight", "startOfInterval", "decimalMark"}

// UsualIntervals are the values of the option startOfInterval that a form offers.
var UsualIntervals = []string{noColumn, "1m", "5m", "10m", "15m", "30m", "1h", "2h", "4h", "6h", "12h", "1d", "1w", "1M", "1q", "1y"}

// FieldNamed returns one of Fields.
func FieldNamed(name string) Field {
	return Fields[slices.IndexFunc(Fields, func(f Field) bool { return f.Name == name })]
}

// Mentions reports whether a message of the import names an option.
func Mentions(message, option string) bool {
	return slices.Contains(optionMention.FindAllString(message, -1), "the option "+option)
}

// Questions returns the conventions that the cells of a table leave open, whether or not the given options decide about them.
// Its columns may still lack roles.
func (s *Sample) Questions(ctx context.Context, table *Outline, given Options) (all []Question) {
	o := table.provisionalOptions(given)
	for _, name := range Conventions {
		o = o.with(name, "")
	}
	for {
		q, isFound := s.nextQuestion(ctx, o, given)
		if !isFound {
			break
		}
		all = append(all, q)
		o = o.with(q.Option, q.Answers[0].Value)
	}
	for _, name := range Conventions {
		o = o.with(name, cmp.Or(given.Query().Get(name), o.Query().Get(name)))
	}
	for i := range all {
		s.addExamples(ctx, o, &all[i])
		if all[i].Option == "timeZone" && given.TimeZone == "" {
			all[i].Answers = nil
		}
	}
	return all
}

// provisionalOptions is like Options, but makes up the device, the values and the series that the user has not chosen.
func (o *Outline) provisionalOptions(given Options) Options {
	if o.IsExport {
		return o.Options(given)
	}
	given.Device, given.Series = "device", nil
	for i, name := range o.SeriesNames() {
		given.Series = append(given.Series, Mapping(name, fmt.Sprint("name.n", i), ""))
	}
	table := *o
	table.Columns = slices.Clone(o.Columns)
	for i := range table.Columns {
		c := &table.Columns[i]
		switch {
		case c.Role == HoldsUnit && !o.Has(HoldsValues):
			c.Role = Ignored
		case c.Role == HoldsValues, c.Role == Ignored && c.isNumeric && !o.Has(HoldsValues):
			c.Role, c.Series = HoldsValues, fmt.Sprint("column.n", i)
		}
	}
	return table.Options(given)
}

// with returns the options with another value for one of them.
func (o Options) with(name, value string) Options {
	*FieldNamed(name).text(&o) = value
	return o
}

// nextQuestion returns a convention that o lacks, and that has a value with which the import asks for it less often.
func (s *Sample) nextQuestion(ctx context.Context, o, given Options) (q Question, isFound bool) {
	without := s.try(ctx, o)
	for _, name := range Conventions {
		if o.Query().Has(name) || without.mentions(name) == 0 {
			continue
		}
		q = Question{Option: name}
		if name == "timeZone" {
			q.Answers = []Answer{{Value: cmp.Or(given.TimeZone, "UTC")}}
			return q, true
		}
		values := FieldNamed(name).Choices
		if name == "startOfInterval" {
			values = UsualIntervals
		}
		inZone := o.with("timeZone", cmp.Or(o.TimeZone, "UTC")) // an interval of days needs one
		for _, value := range values {
			if s.try(ctx, inZone.with(name, value)).mentions(name) < without.mentions(name) {
				q.Answers = append(q.Answers, Answer{Value: value})
			}
		}
		if q.Answers != nil {
			return q, true
		}
	}
	return Question{}, false
}

// addExamples gives the answers the first reading that depends on them.
func (s *Sample) addExamples(ctx context.Context, o Options, q *Question) {
	var results [][]Example
	for _, a := range q.Answers {
		results = append(results, s.try(ctx, o.with(q.Option, a.Value)).readings)
	}
	first := 0
	for i, one := range results[0] {
		if slices.ContainsFunc(results, func(other []Example) bool { return i < len(other) && other[i] != one }) {
			first = i
			break
		}
	}
	for i, readings := range results {
		if first < len(readings) {
			q.Answers[i].Example = &readings[first]
		}
	}
}

// trial is the result of reading a sample.
type trial struct {
	readings []Example
	causes   []string // of the problems, and of a refusal
}

func (s *Sample) try(ctx context.Context, o Options) (t trial) {
	with, err := o.compile()
	var r *Reader
	if err == nil {
		r, err = s.open(ctx, with)
	}
	if err == nil {
		err = r.Read(
			func(*Reading) error { t.readings = append(t.readings, r.example()); return nil },
			func(p Problem) error { t.causes = append(t.causes, p.Cause); return nil },
		)
	}
	if err != nil {
		t.causes = append(t.causes, err.Error())
	}
	return t
}

func (t trial) mentions(option string) (count int) {
	for _, cause := range t.causes {
		if Mentions(cause, option) {
			count++
		}
	}
	return count
}
