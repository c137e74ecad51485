package ui

import "regexp"

var safeInShell = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// shellWord quotes a text if a shell would not read it as one word.
func shellWord(text string) string {
	if safeInShell.MatchString(text) {
		return text
	}
	return singleQuoted(text)
}

// curlCommand returns an API request as a curl command, for the template "as-command".
func (v *visit) curlCommand(method, path string, body map[string]any) string {
	return (&apiChange{method: method, path: path, body: body}).curl(v)
}
