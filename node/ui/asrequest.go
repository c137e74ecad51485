package ui

import "regexp"

var safeInShell = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// shellWord quotes a text where a shell would not read it as one word.
func shellWord(text string) string {
	if safeInShell.MatchString(text) {
		return text
	}
	return singleQuoted(text)
}

// asRequest is the curl line of a form without fields, for the template "as-command".
func (v *visit) asRequest(method, path string, body map[string]any) string {
	return (&apiChange{method: method, path: path, body: body}).curl(v)
}
