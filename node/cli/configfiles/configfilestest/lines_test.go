package configfilestest_test

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
)

// Each field of an export gets a misspelled name, and then a value of the wrong type.
func TestEachFaultHasItsLine(t *testing.T) {
	suite.Integration(t)
	u := startNode(t)
	for name, target := range map[string]string{
		"mqtt":  `url: "mqtt://127.0.0.1:32649", topic: a/b, user: u, format: data`,
		"kafka": `url: "kafka://127.0.0.1:32649", topic: a, brokers: ["127.0.0.1:32650"], compression: gzip`,
		"mail":  `to: [ops@example.com]`,
	} {
		u.write("subscriptions/"+name+".yaml", fmt.Sprintf("name: %s\nkinds: [alarms]\npaused: true\ntarget: {type: %[1]s, %s}", name, target))
	}
	u.write("rules/z.yaml", "name: z\npath: /3/0/10\nmeasure: change\nper: 1h\nclearAfter: 1h\ntext: a\nlevels: [{severity: MINOR, above: 1, times: 2}]")
	u.run(0, "apply DIR")
	files, field := u.export(), regexp.MustCompile(`^([ -]*\w+): (.+)$`)
	for _, file := range slices.Sorted(maps.Keys(files)) {
		lines := strings.Split(files[file], "\n")
		for i, line := range lines {
			if !strings.HasSuffix(file, ".yaml") || !field.MatchString(line) {
				continue
			}
			for _, fault := range []string{"${1}x: $2", "$1: [{}]"} {
				lines[i] = field.ReplaceAllString(line, fault)
				u.write(file, strings.Join(lines, "\n"))
				if status, output := u.try("diff DIR"); status != 2 || !strings.Contains(output, fmt.Sprintf("%s:%d: ", file, i+1)) {
					t.Errorf("%s has %q in line %d, and the status is %d:\n%s", file, lines[i], i+1, status, output)
				}
			}
			lines[i] = line
		}
		u.write(file, files[file])
	}
}
