package firmware

import (
	"regexp"

	"dormouse/actors/operations"
	"dormouse/codec/platform"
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
	// packageNames matches the names of Go packages in the errors that releases up to 0.7.0 have stored in a message.
	packageNames = regexp.MustCompile(`(^|: |\()(?:(?:backend|binaries|coap|command|content|download|endpoint|exchange|firmware|` +
		`images|jsontext|lwm2m|lwm2mcbor|nodes|omajson|owner|senml|shards|store|tlv): )+`)
)

// SplitText splits a job's stored status message into parts that a user interface can format individually, such as times and
// names of settings.
func SplitText(text string) []platform.TextPart {
	text = packageNames.ReplaceAllString(text, "$1")
	opening := outcomeOpening.FindString(text)
	// The verb that says which version the device runs becomes a part of its own, and comes with its past tense.
	parts := operations.MarkTimes([]platform.TextPart{{Text: opening}}, versionVerb, func(verb *platform.TextPart) {
		verb.Past = pastTenses[verb.Text]
	})
	parts = append(parts, operations.SplitTimes(text[len(opening):])...)
	return operations.MarkTimes(parts, settingName, func(name *platform.TextPart) { name.Setting = name.Text })
}
