package changelog

import (
	"regexp"
	"strings"

	"dormouse/codec/model"
)

// These patterns find credentials in URLs so that they can be redacted. They never match a quote or part of
// an escape sequence, so a JSON text stays valid after redaction.
var (
	// urlUser matches the user information of a URL. It also matches a password that contains an
	// unescaped /, ? or #, unless the text could be a port followed by a path.
	urlUser = regexp.MustCompile(`(:\\?/\\?/)(?:(?:[^/\\?#]|\\u0026)*|[^/\\?#:@\[,;]*:\d*[^\d/\\?#@,;](?:[^@\\]|\\/|\\u0026)*)@`)
	// hostAndMail matches a URL followed by an email address, as in "http://example.com,ops@example.com",
	// which the pattern urlUser would mistake for a URL with credentials. It does not match a host name with
	// a port, because name:1234 could also be a user name with a password.
	hostAndMail = regexp.MustCompile(`(?i)^:\\?/\\?/(?:(?:\d+(?:\.\d+){3}|\[[0-9a-f:.]+\]|localhost)(?::\d+)?|[a-z0-9-]+(?:\.[a-z0-9-]+)+)[,;][^:]*@$`)
	urlKey      = regexp.MustCompile(`(?i)((?:[?&;#]|\\u0026)[a-z0-9_-]*(?:sig|signature|token|key|password|pwd|secret|credential|auth|authorization)=)(?:[^&;#\\]|\\/)+`)
)

func blankUser(match string) string {
	if hostAndMail.MatchString(match) {
		return match
	}
	return urlUser.ReplaceAllString(match, "${1}"+model.Blanked+"@")
}

// BlankURLs redacts the credentials in all URLs in text, which may be JSON. It replaces the user name
// and password, and the values of query parameters such as "token" or "sig", with model.Blanked.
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
		at = start + 1
		if !strings.HasPrefix(rest, "://") && !strings.HasPrefix(rest, `:\/\/`) {
			continue
		}
		url := rest[:urlLength(rest)]
		at = start + len(url)
		if strings.ContainsAny(url, "@=") {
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

// urlLength returns the length of the URL at the start of text. The URL ends at a space, a quote, a
// control character, or the JSON escape sequence for one of these.
func urlLength(text string) int {
	for i := range len(text) {
		if c := text[i]; c <= ' ' || c == '"' || c == '\\' && !strings.HasPrefix(text[i:], `\/`) && !strings.HasPrefix(text[i:], `\u0026`) {
			return i
		}
	}
	return len(text)
}

// BlankURLsOfJSON applies BlankURLs to a stored JSON object. It returns nil if object is nil.
func BlankURLsOfJSON(object []byte) []byte {
	if object == nil {
		return nil
	}
	return []byte(BlankURLs(string(object)))
}
