package firmware

import (
	"regexp"

	"dormouse/actors/operations"
	"dormouse/codec/platform"
	"dormouse/internal/util/errortext"
)

var (
	// outcomeOpening matches the start of an outcome that says which version the device runs, as successText and
	// verifySameVersion write it, or as earlier releases did. The match ends before the first version or name,
	// because these come from a user or a device and may contain any word.
	outcomeOpening = regexp.MustCompile(`^(Installed[a-z, ]*\. )?(The device|It still|However, it still) ` +
		`(runs|reports( success, but still runs)?) `)
	versionVerb = regexp.MustCompile(`runs|reports`)
	pastTenses  = map[string]string{"runs": "ran", "reports": "reported"}
	// settingName matches the names of a device's settings for updates, such as fwUpdateURL.
	settingName = regexp.MustCompile(`\bfw[A-Z]\w+`)
)

// SplitText splits a job's status message into parts that a user interface can format individually, such as times and
// names of settings.
func SplitText(text string) []platform.TextPart {
	// Remove Go package prefixes from embedded error messages.
	text = errortext.Plain(text)
	opening := outcomeOpening.FindString(text)
	// The verb that says which version the device runs becomes a part of its own, and comes with its past tense.
	parts := operations.MarkTimes([]platform.TextPart{{Text: opening}}, versionVerb, func(verb *platform.TextPart) {
		verb.Past = pastTenses[verb.Text]
	})
	parts = append(parts, operations.SplitTimes(text[len(opening):])...)
	return operations.MarkTimes(parts, settingName, func(name *platform.TextPart) { name.Setting = name.Text })
}
