package campaign

import (
	"strings"
	"unicode"
)

// AlarmChoice selects, by alarm type, the alarms that fail a device during a campaign's monitoring
// period. It is a list of patterns separated by spaces or commas. Each pattern is an alarm type, or a
// prefix followed by *. A leading minus excludes the matching alarms. If there are patterns without a
// minus, only alarms that match one of them count. The empty string selects all alarms.
type AlarmChoice string

// NoAlarms is the [AlarmChoice] that ignores all alarms, so that no alarm marks a device as failed in a
// campaign.
const NoAlarms AlarmChoice = "none"

// Words splits the choice into the patterns that select alarms and the patterns that exclude alarms.
// The latter are returned without their leading minus.
func (c AlarmChoice) Words() (only, except []string) {
	for word := range strings.FieldsFuncSeq(string(c), func(r rune) bool { return r == ',' || unicode.IsSpace(r) }) {
		if word, minus := strings.CutPrefix(word, "-"); minus {
			except = append(except, word)
		} else {
			only = append(only, word)
		}
	}
	return only, except
}

// Counts reports whether a major or critical alarm of the given type marks a device as failed, if it occurs
// while a campaign monitors the device after its change. The comparison ignores case.
func (c AlarmChoice) Counts(alarmType string) bool {
	only, except := c.Words()
	return c != NoAlarms && (only == nil || namesType(only, alarmType)) && !namesType(except, alarmType)
}

func namesType(words []string, alarmType string) bool {
	alarmType = strings.ToLower(alarmType)
	for _, word := range words {
		if word, star := strings.CutSuffix(strings.ToLower(word), "*"); word == alarmType || star && strings.HasPrefix(alarmType, word) {
			return true
		}
	}
	return false
}

// Sentence tells the user which alarms mark a device as failed while a campaign monitors the device after its
// change.
func (c AlarmChoice) Sentence() string {
	only, except := c.Words()
	text := "Any new major or critical alarm marks the device as failed, whatever its cause"
	switch {
	case c == NoAlarms:
		return "Alarms do not mark the device as failed."
	case only != nil:
		text = "A new major or critical alarm marks the device as failed if the alarm's type is " + strings.Join(only, " or ")
	}
	if except != nil {
		text += ", except " + strings.Join(except, " and ")
	}
	return text + "."
}
