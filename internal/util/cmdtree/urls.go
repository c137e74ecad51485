package cmdtree

import (
	"regexp"
	"strings"

	"dormouse/codec/model"
)

var (
	quotedText = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	wordURL    = regexp.MustCompile(`(?i)\bur[li]\b`)
	urlScheme  = regexp.MustCompile(`^[^@?#/]*:?//`)
	// cutUser matches an authority that may be user information whose @ was cut off with the rest of a long URL.
	cutUser = regexp.MustCompile(`^[^/?#\[:]*:\d*[^\d/?#]|^[^/?#]{48,}$`)
)

// HideURLSecrets hides the user information and the query of the URLs that an error message has in quotes. Such a URL is
// usually malformed, and may be truncated, so the function hides every part that could be one of the two.
func HideURLSecrets(message string) string {
	isAboutURL := wordURL.MatchString(quotedText.ReplaceAllString(message, ""))
	return quotedText.ReplaceAllStringFunc(message, func(quoted string) string {
		if !isAboutURL && !strings.Contains(quoted, "://") {
			return quoted
		}
		return `"` + hideSecrets(quoted[1:len(quoted)-1]) + `"`
	})
}

func hideSecrets(url string) string {
	scheme := urlScheme.FindString(url)
	rest := url[len(scheme):]
	at := strings.LastIndexByte(rest, '@')
	query := strings.IndexAny(rest, "?#")
	if query >= 0 && query < at || at < 0 && scheme != "" && cutUser.MatchString(rest) {
		return scheme + model.Blanked
	}
	if query >= 0 {
		rest = rest[:query+1] + model.Blanked
	}
	if at >= 0 {
		rest = model.Blanked + rest[at:]
	}
	return scheme + rest
}
