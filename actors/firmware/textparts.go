package firmware

import (
	"regexp"

	"dormouse/codec/platform"
	"dormouse/internal/domain/operationtext"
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

// SplitText splits a job's status or outcome message into parts, so that a user interface can format them individually.
// Times, names of settings, and the verb that says which version the device runs each become a part of their own; the
// verb comes with its past tense. Go package prefixes in embedded error messages are removed.
func SplitText(text string) []platform.TextPart {
	text = errortext.Plain(text)
	opening := outcomeOpening.FindString(text)
	parts := operationtext.Mark([]platform.TextPart{{Text: opening}}, versionVerb, func(verb *platform.TextPart) {
		verb.Past = pastTenses[verb.Text]
	})
	parts = append(parts, operationtext.Split(text[len(opening):])...)
	return operationtext.Mark(parts, settingName, func(name *platform.TextPart) { name.Setting = name.Text })
}
