package data

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/node/service/historyimport/source"
	"dormouse/node/ui/web"
)

// maxRepeatedRows limits the rows that show what an answer about the repeated hour does.
const maxRepeatedRows = 4

// showRepeatedRows tells each answer about the repeated hour which times it gives to the first ambiguous rows. One row would
// not show the difference. It adds nothing until the columns have their meanings.
func (f *importForm) showRepeatedRows(v *web.Visit, in *web.Input, questions []source.Question) {
	zone, err := time.LoadLocation(f.options.TimeZone)
	if err != nil {
		return
	}
	options := f.options.Query()
	for _, q := range questions {
		if !options.Has(q.Option) && len(q.Answers) > 0 {
			options.Set(q.Option, q.Answers[0].Value)
		}
	}
	options.Del(in.Name)
	_, rows := readSampleTimes(v, options)
	rows = rows[:min(len(rows), maxRepeatedRows)]
	var effects []string
	for i := range in.Options {
		answer := &in.Options[i]
		options.Set(in.Name, answer.Value)
		times, _ := readSampleTimes(v, options)
		var sentences []string
		for _, row := range rows {
			at, isRead := times[row]
			if isRead {
				sentences = append(sentences, fmt.Sprintf("Row %d (%s) is %s in UTC.", row, at.In(zone).Format("2 Jan, 15:04"), at.UTC().Format("15:04")))
			}
		}
		if answer.Hint == "" && len(sentences) > 0 {
			answer.Hint = strings.Join(sentences, " ")
			effects = append(effects, answer.Hint)
		}
	}
	if len(effects) > 1 && len(slices.Compact(effects)) == 1 {
		in.Hint = "For these rows, the answers give the same times. If one does not fit the rest of the file, the check reports that."
	}
}

// readSampleTimes returns the times of the posted sample by row, and the rows whose hour is ambiguous. It returns what it has
// read before an error, which the preview reports.
func readSampleTimes(v *web.Visit, query url.Values) (times map[int]time.Time, ambiguous []int) {
	options, err := source.ParseOptions(query)
	if err != nil {
		return nil, nil
	}
	sample := strings.NewReader(v.PostForm.Get(sampleField))
	reader, err := source.Open(v.Context(), sample, sample.Size(), options)
	if err != nil {
		return nil, nil
	}
	times = map[int]time.Time{}
	_ = reader.Read(func(r *source.Reading) error {
		times[r.Row] = time.UnixMilli(r.Time)
		return nil
	}, func(p source.Problem) error {
		if source.Mentions(p.Cause, "repeatedHour") {
			ambiguous = append(ambiguous, p.Row)
		}
		return nil
	})
	return times, slices.Compact(ambiguous)
}
