package search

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
	// zeroParts matches the parts after the second one that end a dotted number and are zero, with their surroundings.
	zeroParts = regexp.MustCompile(`(\d\.\d+)(?:\.0)+($|[^\d.])`)
)

// TrimZeroParts removes the parts that are zero from the end of a version's number, so that 4, 4.0 and 4.0.0 give the
// same text. A number among other words keeps two parts, because a single number there need not be a version.
func TrimZeroParts(version string) string {
	version = trimThirdZeroParts(version)
	major := strings.TrimSuffix(version, ".0")
	if strings.Trim(plain(major), "0123456789") == "" {
		return major
	}
	return version
}

func trimThirdZeroParts(text string) string { return zeroParts.ReplaceAllString(text, "$1$2") }

// ShowsVersion reports whether the text that a device reports as its firmware version stands for the given version.
// The text may surround the whole version with other words, so "meter-v2.0" and "2.0.0+7" show 2.0. A longer number
// such as 12.0 or 2.0.1, a prerelease such as 2.0-rc1, and a text that names another version first do not.
// Parts that are zero at the end of either number do not count, so 4.0 shows 4.0.0.
func ShowsVersion(reported, version string) bool {
	reported = trimThirdZeroParts(strings.ToLower(reported))
	version = trimThirdZeroParts(plain(strings.ToLower(strings.TrimSpace(version))))
	if version == "" {
		return false
	}
	if plain(reported) == TrimZeroParts(version) {
		return true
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
