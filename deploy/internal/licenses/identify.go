package main

import (
	"regexp"
	"slices"
	"strings"
)

// knownLicenses are the licenses under which the project accepts a module. A text contains a
// license if it matches the pattern, after normalize.
var knownLicenses = []struct {
	spdx    string
	pattern *regexp.Regexp
	// copyleft licenses require that recipients are told where the source is. Their texts name the
	// GNU licenses as compatible ones.
	copyleft bool
}{
	{spdx: "Apache-2.0", pattern: regexp.MustCompile(`apache license version 2 0 january 2004|licensed under the apache license version 2 0`)},
	{spdx: "BSD-2-Clause", pattern: regexp.MustCompile(`materials provided with the distribution this software is provided`)},
	{spdx: "BSD-3-Clause", pattern: regexp.MustCompile(`materials provided with the distribution .{0,200} to endorse or promote products derived`)},
	{spdx: "CC0-1.0", pattern: regexp.MustCompile(`cc0 1 0 universal|creativecommons org publicdomain zero 1 0`)},
	{spdx: "EPL-2.0 OR BSD-3-Clause", pattern: regexp.MustCompile(`eclipse public license v2 0 and eclipse distribution license v1 0`), copyleft: true},
	{spdx: "ISC", pattern: regexp.MustCompile(`distribute this software for any purpose with or without fee is hereby granted provided that the above copyright notice`)},
	{spdx: "MIT", pattern: regexp.MustCompile(`permission is hereby granted free of charge to any person obtaining a copy of this software`)},
	{spdx: "MPL-2.0", pattern: regexp.MustCompile(`mozilla public license version 2 0 1 definitions`), copyleft: true},
}

var (
	// restriction matches terms that are often added to a known license, or that quote one.
	restriction = regexp.MustCompile(`business source license|commons clause|server side public license|all advertising materials|used for good not evil`)
	gnuLicense  = regexp.MustCompile(`gnu (lesser |library |affero )?general public license`)
	separators  = regexp.MustCompile(`[^a-z0-9]+`)
)

// normalize reduces a text to its words in lower case, so that line breaks and punctuation do not matter.
func normalize(text string) string { return separators.ReplaceAllString(strings.ToLower(text), " ") }

// identify returns the SPDX names of all licenses in a text. It returns none if the text has terms
// that a person must review.
func identify(text string) (licenses []string) {
	text = normalize(text)
	mayNameGNU := false
	for _, l := range knownLicenses {
		if l.pattern.MatchString(text) {
			licenses = append(licenses, l.spdx)
			mayNameGNU = mayNameGNU || l.copyleft
		}
	}
	if restriction.MatchString(text) || !mayNameGNU && gnuLicense.MatchString(text) {
		return nil
	}
	return licenses
}

// expression returns the SPDX expression for software to which all of the licenses apply.
func expression(licenses []string) string {
	licenses = slices.Compact(slices.Sorted(slices.Values(licenses)))
	for i, l := range licenses {
		if len(licenses) > 1 && strings.Contains(l, " OR ") {
			licenses[i] = "(" + l + ")"
		}
	}
	return strings.Join(licenses, " AND ")
}

// isCopyleft reports whether an SPDX expression contains a copyleft license.
func isCopyleft(expression string) bool {
	for _, l := range knownLicenses {
		if l.copyleft && strings.Contains(expression, l.spdx) {
			return true
		}
	}
	return false
}
