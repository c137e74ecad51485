package s3

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"dormouse/codec/textfile"
)

// profile holds the settings of one profile in the shared AWS files. The client's own reader is not used, because it
// ignores regions and endpoints, runs programs that the files name, and quotes lines with secrets in its errors.
type profile struct {
	name, file string
	values     map[string]string
	unreadable error // why an existing file could not be read
}

func loadProfile(getenv func(string) string) profile {
	p := profile{name: cmp.Or(getenv("AWS_PROFILE"), getenv("AWS_DEFAULT_PROFILE"), "default"), values: map[string]string{},
		file: cmp.Or(getenv("AWS_SHARED_CREDENTIALS_FILE"), "~/.aws/credentials")}
	for _, file := range []string{cmp.Or(getenv("AWS_CONFIG_FILE"), "~/.aws/config"), p.file} {
		if rest, inHome := strings.CutPrefix(file, "~/"); inHome {
			file = filepath.Join(cmp.Or(getenv("HOME"), "/"), rest)
		}
		text, err := os.ReadFile(file)
		if err == nil {
			text, err = textfile.Decode(text)
			if err != nil {
				err = fmt.Errorf("%s: %w", file, err)
			}
		}
		if !errors.Is(err, fs.ErrNotExist) {
			p.unreadable = errors.Join(p.unreadable, err)
		}
		sections := parseSections(string(text))
		maps.Copy(p.values, sections[p.name])
		maps.Copy(p.values, sections["profile "+p.name])
		maps.Copy(p.values, sections["services "+p.values["services"]])
	}
	return p
}

var (
	comment    = regexp.MustCompile(`(^|\s)[#;].*`)
	heading    = regexp.MustCompile(`^\s*\[([^\]]*)\]`)
	assignment = regexp.MustCompile(`^(\s*)([\w-]+)\s*[=:](.*)`)
)

// parseSections parses an INI file. The settings that are indented below a key without a value, such as "s3 =", get
// that key and a dot as their prefix.
func parseSections(text string) map[string]map[string]string {
	sections := map[string]map[string]string{}
	section := ""
	parent := ""
	depth := 0
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' || r == '\r' }) {
		line = comment.ReplaceAllString(strings.ReplaceAll(line, "\u00a0", " "), "")
		if m := heading.FindStringSubmatch(line); m != nil {
			section = strings.Join(strings.Fields(strings.ReplaceAll(m[1], `"`, "")), " ")
			parent = ""
		}
		m := assignment.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		key := strings.ToLower(m[2])
		value := unquote(strings.TrimSpace(m[3]))
		if len(m[1]) <= depth {
			parent = ""
		}
		if value == "" && parent == "" {
			parent = key + "."
			depth = len(m[1])
			continue
		}
		if sections[section] == nil {
			sections[section] = map[string]string{}
		}
		sections[section][parent+key] = value
	}
	return sections
}

func unquote(value string) string {
	if last := len(value) - 1; last > 0 && value[0] == value[last] && (value[0] == '"' || value[0] == '\'') {
		return value[1:last]
	}
	return value
}
