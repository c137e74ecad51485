package changelog

import (
	"regexp"
	"strings"

	"dormouse/codec/model"
)

// The patterns take no quote out of a text, and only whole escapes, so JSON stays valid.
var (
	// urlUser also takes a password with a raw / ? or #, unless that could be a port and a path.
	urlUser = regexp.MustCompile(`(:\\?/\\?/)(?:(?:[^/\\?#]|\\u0026)*|[^/\\?#:@\[,;]*:\d*[^\d/\\?#@,;](?:[^@\\]|\\/|\\u0026)*)@`)
	// hostAndMail is what urlUser finds in a list such as "http://example.com,ops@example.com". A name
	// with a port is not among them, as it may be a user with a password.
	hostAndMail = regexp.MustCompile(`(?i)^:\\?/\\?/(?:(?:\d+(?:\.\d+){3}|\[[0-9a-f:.]+\]|localhost)(?::\d+)?|[a-z0-9-]+(?:\.[a-z0-9-]+)+)[,;][^:]*@$`)
	urlKey      = regexp.MustCompile(`(?i)((?:[?&;#]|\\u0026)[a-z0-9_-]*(?:sig|signature|token|key|password|pwd|secret|credential|auth|authorization)=)(?:[^&;#\\]|\\/)+`)
)

func blankUser(match string) string {
	if hostAndMail.MatchString(match) {
		return match
	}
	return urlUser.ReplaceAllString(match, "${1}"+model.Blanked+"@")
}

// BlankURLs returns a text, which may be JSON, with model.Blanked in place of the credentials of
// its URLs: the user with the password, and the values of parameters such as "token" or "sig".
func BlankURLs(text string) string {
	var out strings.Builder
	done := 0
	for at := 0; ; {
		i := strings.IndexByte(text[at:], ':')
		if i < 0 {
			break
		}
		start := at + i
		rest := text[start:]
		if at = start + 1; !strings.HasPrefix(rest, "://") && !strings.HasPrefix(rest, `:\/\/`) {
			continue
		}
		url := rest[:urlLength(rest)]
		if at = start + len(url); strings.ContainsAny(url, "@=") {
			out.WriteString(text[done:start])
			out.WriteString(urlKey.ReplaceAllString(urlUser.ReplaceAllStringFunc(url, blankUser), "${1}"+model.Blanked))
			done = at
		}
	}
	if done == 0 {
		return text
	}
	return out.String() + text[done:]
}

// urlLength finds the end of a URL: a blank, a quote, a control character, or the JSON for one.
func urlLength(text string) int {
	for i := range len(text) {
		if c := text[i]; c <= ' ' || c == '"' || c == '\\' && !strings.HasPrefix(text[i:], `\/`) && !strings.HasPrefix(text[i:], `\u0026`) {
			return i
		}
	}
	return len(text)
}

// blankURLsOfJSON is BlankURLs for stored members, which are nil if there are none.
func blankURLsOfJSON(object []byte) []byte {
	if object == nil {
		return nil
	}
	return []byte(BlankURLs(string(object)))
}
