package view

import (
	"cmp"
	"strconv"
	"time"

	"dormouse/internal/domain/devicetype"
	"dormouse/internal/util/human"
	"dormouse/node/api"
)

// DescribeDefinitionChange describes one difference between the stored and the uploaded definition of an object.
func DescribeDefinitionChange(c devicetype.Change) string {
	subject := cmp.Or(c.Resource, "The object")
	switch {
	case c.Member == "" && c.Old == "":
		return subject + " is new"
	case c.Member == "":
		return subject + " is removed"
	case c.Old == "":
		return subject + ": " + c.Member + " “" + c.New + "” is new"
	case c.New == "":
		return subject + ": " + c.Member + " “" + c.Old + "” is removed"
	}
	return subject + ": " + c.Member + " “" + c.Old + "” becomes “" + c.New + "”"
}

// DescribeDecoderQueue says how many values wait for a decoder, and how many it could not decode.
func DescribeDecoderQueue(waiting, dead *int) string {
	text := "No values are waiting to be decoded"
	if waiting != nil && *waiting > 0 {
		text = human.Count(*waiting, "value") + human.OneOrMany(*waiting, " is", " are") + " waiting to be decoded"
	}
	if dead != nil && *dead > 0 {
		text += ", " + human.Count(*dead, "value") + " could not be decoded"
	}
	return text
}

// DescribeRedecode describes the progress of the latest run that decodes stored payloads again. It returns ""
// if there has been no such run.
func DescribeRedecode(d *api.Decoder, formatTime func(time.Time) string) string {
	run := d.LastRedecode
	if run == nil {
		return ""
	}
	text := human.Count(run.Replaced, "payload") + " decoded again"
	switch {
	case d.Redecoding != nil && *d.Redecoding:
		text = "Running: " + text + " so far"
	case run.Replaced+run.Failed == 0:
		text = "Done: no stored payloads were found"
	default:
		text = "Done: " + text
	}
	text += " (started " + formatTime(run.Started) + ")."
	if n := run.Failed; n > 0 {
		text += " " + strconv.Itoa(n) + " failed, and " + human.OneOrMany(n, "keeps its", "keep their") +
			" old results: " + run.Failure
	}
	return text
}
