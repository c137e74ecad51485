package words

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// wordStart matches the end of a text after which a word begins. A v may precede that word.
	wordStart = regexp.MustCompile(`(^|[^\pL\pN])v?$`)
	// versionEnd matches the start of a text before which a version ends. Further parts that are zero may follow it.
	versionEnd = regexp.MustCompile(`^(\.0)*($|[^\pL\pN.])`)
	// dottedNumber matches a part of a version such as 1.2.
	dottedNumber = regexp.MustCompile(`\d\.`)
)

// ShowsVersion reports whether the text that a device reports as its firmware version stands for the given version.
// The text may surround the whole version with other words, so "meter-v2.0" and "2.0.0+7" show 2.0. A longer number
// such as 12.0 or 2.0.1, a prerelease such as 2.0-rc1, and a text that names another version first do not.
func ShowsVersion(reported, version string) bool {
	reported = strings.ToLower(reported)
	version = plain(strings.ToLower(strings.TrimSpace(version)))
	if version == "" {
		return false
	}
	for i := range reported {
		after, isFound := strings.CutPrefix(reported[i:], version)
		if isFound && wordStart.MatchString(reported[:i]) && versionEnd.MatchString(after) {
			return !dottedNumber.MatchString(reported[:i]) && !namesPrerelease(after)
		}
	}
	return false
}

// namesPrerelease reports whether a text contains a word such as "rc" or "beta".
func namesPrerelease(text string) bool {
	for text != "" {
		var p piece
		p, text = cutPiece(text)
		if slices.Contains(prereleases, p.letters) {
			return true
		}
	}
	return false
}
