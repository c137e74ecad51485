package platform

import (
	"regexp"
	"strings"
)

var (
	urlScheme = regexp.MustCompile(`^[^@?#/]*:?//`)
	// userWithoutHost matches an authority whose port is not a number, and which may therefore be a user name and a password.
	userWithoutHost = regexp.MustCompile(`^[^/?#\[:]*:\d*[^\d/?#]`)
)

// MaskURL returns a rejected URL in the form in which a message may repeat it. The URL may be malformed, so the function
// hides every part that could be user information, a query or a fragment. Shorten the result, never the argument.
func MaskURL(url string) string {
	const mask = "********"
	scheme := urlScheme.FindString(url)
	rest := url[len(scheme):]
	at := strings.LastIndexByte(rest, '@')
	query := strings.IndexAny(rest, "?#")
	if query >= 0 && query < at || at < 0 && scheme != "" && userWithoutHost.MatchString(rest) {
		return scheme + mask
	}
	if query >= 0 {
		rest = rest[:query+1] + mask
	}
	if at >= 0 {
		rest = mask + rest[at:]
	}
	return scheme + rest
}
