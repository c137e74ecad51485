package devicetypes

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// firstReusable and lastReusable delimit the IDs of reusable resources in the LwM2M registry. Many
// different objects contain such a resource under the same name.
const firstReusable, lastReusable = 2048, 26240

// ResourceLabel returns a human-readable name for a resource, such as "Battery level", "Temperature 1"
// or "Temperature 1: max measured value". Pass "" as instance if the text does not need to distinguish
// object instances.
func ResourceLabel(objectName, instance string, resource uint16, resourceName string) string {
	object := strings.TrimSpace(Phrase(objectName) + " " + instance)
	switch name := Phrase(resourceName); {
	case resource == sensorValue, name == "": // a sensor object's name already describes what it measures
		return object
	case resource >= firstReusable && resource <= lastReusable && !strings.HasPrefix(name, Phrase(objectName)):
		return object + ": " + lowerWords(resourceName)
	default:
		return strings.TrimSpace(name + " " + instance)
	}
}

// SeriesLabel returns a human-readable name for a measurement series. For example, Water.use becomes
// "Water use", and c8y_Temperature.T becomes "Temperature".
func SeriesLabel(fragment, series string) string {
	all := strings.Fields(Phrase(fragment))
	if utf8.RuneCountInString(series) <= 2 && len(all) > 0 { // the series name is only a symbol, such as T
		return strings.Join(all, " ")
	}
	for word := range strings.FieldsSeq(lowerWords(series)) {
		if !slices.ContainsFunc(all, func(other string) bool { return strings.EqualFold(word, other) }) {
			all = append(all, word)
		}
	}
	return strings.Join(all, " ")
}

// Phrase converts a name or an identifier into words that can begin a sentence. For example, "Battery
// Level", "batteryLevel", "battery_level" and "c8y_BatteryLevel" all become "Battery level".
func Phrase(name string) string {
	text := lowerWords(name)
	if text == "" {
		return ""
	}
	first, size := utf8.DecodeRuneInString(text)
	return string(unicode.ToUpper(first)) + text[size:]
}

var (
	namespace = regexp.MustCompile(`^(c8y|dormouse)_(LWM2M)?`)
	camelHump = regexp.MustCompile(`(\p{Ll}{2}|^No)(\p{Lu})`) // requires two lower-case letters or "No", so that "pH" and "dBm" are not split
	titleWord = regexp.MustCompile(`^\p{Lu}\p{Ll}+$`)
)

// lowerWords splits a name or an identifier into lower-case words, separated by spaces, and removes a
// namespace prefix such as "c8y_". Acronyms keep their capital letters.
func lowerWords(name string) string {
	name = camelHump.ReplaceAllString(namespace.ReplaceAllString(name, ""), "$1 $2")
	words := strings.FieldsFunc(name, func(r rune) bool { return r == '_' || unicode.IsSpace(r) })
	for i, word := range words {
		if titleWord.MatchString(word) {
			words[i] = strings.ToLower(word)
		}
	}
	return strings.Join(words, " ")
}
