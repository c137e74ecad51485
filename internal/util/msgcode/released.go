package msgcode

import (
	"regexp"
	"strings"

	"dormouse/codec/model"
)

// releasedTexts holds the wording that releases up to 0.4.0 have stored. Their records and backups
// remain readable, so the texts and patterns in this file must never change.
var releasedTexts = map[Code]string{
	AnswerUnknown:  "sent, answer unknown",
	DeviceSilent:   "The device has been silent since the installation began",
	LinesSucceeded: "Succeeded",
	PackageLost:    "The device lost the package before it was installed.",
	JobRestored:    "The server was restored from a backup.",
	MayHaveRun:     "The server was restored from a backup, and checks whether the update has run since.",
	MayRepeat: "Devices may have run the operation after the backup. If the campaign continues, a command runs on them a second time, " +
		"and a device that has got a newer version since is downgraded.",
	ChecksDevices: "When you resume, a device that shows signs of an update since the backup does not get the update again. " +
		"Below format level 5, only a device that has the campaign's version is left alone, so first exclude the others that were updated.",
	PausedByUser:  "has paused it",
	Differs:       ", and differs: ",
	InOtherGroups: ". The device also remains in ",
}

// recognize returns stored unless it is empty. Otherwise it returns the first candidate whose released wording
// matches the text, or the empty Code.
func recognize(stored Code, text string, matches func(text, wording string) bool, candidates ...Code) Code {
	if stored != "" {
		return stored
	}
	for _, c := range candidates {
		if matches(text, releasedTexts[c]) {
			return c
		}
	}
	return ""
}

func equal(a, b string) bool { return a == b }

// OfFailure returns the code of a failed operation or line. Like the other functions whose names begin with Of,
// it returns the stored code if there is one, and otherwise recognizes the sentence of an earlier release.
func OfFailure(stored Code, failure string) Code {
	return recognize(stored, failure, strings.HasPrefix, AnswerUnknown, DeviceSilent)
}

// OfJobRestart returns the code of a firmware job's last failure.
func OfJobRestart(stored Code, failure string) Code {
	return recognize(stored, failure, equal, PackageLost, JobRestored, MayHaveRun)
}

// OfCampaignPause returns the code of a campaign's pause.
func OfCampaignPause(stored Code, reason string) Code {
	return recognize(stored, reason, strings.HasSuffix, MayRepeat, ChecksDevices)
}

// OfSubscriptionPause returns the code of a subscription's pause. The whole text after the user's name must
// match, because the server's own reasons can end with arbitrary text from the target.
func OfSubscriptionPause(stored Code, reason string) Code {
	_, afterName, _ := strings.Cut(reason, " ")
	return recognize(stored, afterName, equal, PausedByUser)
}

// OfImportedLine returns the code of a line in the results of an import.
func OfImportedLine(stored Code, reason string) Code {
	return recognize(stored, reason, strings.Contains, Differs, InOtherGroups)
}

// ListsSucceededLines reports whether a bulk operation's failure reason, as written below format level 6, lists a
// command line as successful.
func ListsSucceededLines(reason string) bool {
	return strings.Contains(reason, ". "+releasedTexts[LinesSucceeded]+": line ")
}

var (
	// repeatedValue matches a quoted, possibly truncated value in an error message.
	repeatedValue = regexp.MustCompile(`\b(found|value|parsing|nodes:|number:) "(\\.|[^"\\])*\\?("|$)`)
	// brokenRule matches the unquoted value in the error message of a validation rule.
	brokenRule = regexp.MustCompile(`(?s)(/\d+ "[^"]*": the value )(?:.*( breaks the validation rule)|.*)`)
)

// BlankRuleValue redacts the value in a stored message about a broken validation rule.
func BlankRuleValue(reason string) string {
	return brokenRule.ReplaceAllString(reason, "${1}"+model.Blanked+"$2")
}

// BlankRepeatedValues redacts the values that a stored failure of a command quotes. It keeps a quoted part of
// the command if the redacted command text, shown, also contains that part.
func BlankRepeatedValues(reason, shown string) string {
	return repeatedValue.ReplaceAllStringFunc(reason, func(found string) string {
		word, value, _ := strings.Cut(found, " ")
		if word == "found" && strings.Contains(shown, strings.Trim(value, `"`)) {
			return found
		}
		return word + ` "` + model.Blanked + `"`
	})
}
