package repotest

import (
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// These patterns read help texts. Their first group is the name.
var (
	commandInHelp  = regexp.MustCompile(`(?m)^  ([a-z][a-z-]*) +[a-zA-Z]`)
	verbsInHelp    = regexp.MustCompile(`(?m)^  dormouse \S+ ([a-z][a-z|-]*)`)
	flagInHelp     = regexp.MustCompile(`(--[a-z][a-z0-9-]*)`)
	definedFlag    = regexp.MustCompile(`(?m)^  --?([a-z][a-z0-9-]*)`)
	variableInHelp = regexp.MustCompile(`\b(DORMOUSE_[A-Z0-9_]+)`)
	keyInYAML      = regexp.MustCompile(`(?m)^([a-z][a-z0-9-]*):`)
)

// findNames returns the first group of each match, sorted and without repetitions.
func findNames(pattern *regexp.Regexp, text string) (names []string) {
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		names = append(names, strings.Split(match[1], "|")...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// runnerOf returns a function that runs a program of a build and returns all that it
// printed. The program has an empty directory, and an API that answers 404.
func runnerOf(t *testing.T, b build, program string) func(args ...string) string {
	dir, api := t.TempDir(), httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(api.Close)
	return func(args ...string) string {
		c := exec.Command(filepath.Join(b.programs, program), args...)
		c.Dir, c.Env = dir, []string{"DORMOUSE_API=" + api.URL, "DORMOUSE_TOKEN=none"}
		out, err := c.CombinedOutput()
		if _, ran := err.(*exec.ExitError); err != nil && !ran {
			t.Fatal(err)
		}
		return string(out)
	}
}

// listSettings lists the flags, variables and YAML keys of a node. The program prints them
// from the table that it reads them with.
func listSettings(t *testing.T, b build) surface {
	run, found := runnerOf(t, b, "dormouse"), surface{}
	help := run("--help") + run("flags") // up to 0.7.0, --help listed the flags
	for kind, names := range map[string][]string{
		"flag":     findNames(definedFlag, help),
		"variable": findNames(variableInHelp, help),
		"YAML key": findNames(keyInYAML, run("config")),
	} {
		if len(names) == 0 {
			t.Errorf("the node shows no %s", kind)
		}
		for _, name := range names {
			found.add(kind, name, "of the node")
		}
	}
	return found
}

// listCommands lists the commands of dormouse, with those verbs and flags of the release's
// help that the build accepts. People write those help texts, so each name is tried. Starting
// the program takes most of the time, so the flags that are in known are listed without a try.
func listCommands(t *testing.T, b, release build, known surface) surface {
	run, explain, found := runnerOf(t, b, "dormouse"), runnerOf(t, release, "dormouse"), surface{}
	// accepted returns the names that get another answer than a name which does not exist.
	accepted := func(names []string, unknown string, try func(name string) string) []string {
		if len(names) == 0 {
			return nil
		}
		refusal, _, _ := strings.Cut(try(unknown), "\n")
		return slices.DeleteFunc(names, func(name string) bool {
			return strings.HasPrefix(try(name), strings.ReplaceAll(refusal, unknown, name))
		})
	}
	for _, command := range findNames(commandInHelp, run("help")) {
		found.add("command dormouse", command)
		help := explain(command, "--help")
		synopsis, _, _ := strings.Cut(help, "\n\n")
		for _, verb := range accepted(findNames(verbsInHelp, synopsis), "zzzzzz", func(verb string) string { return run(command, verb) }) {
			found.add("verb dormouse", command, verb)
		}
		var flags []string
		for _, flag := range findNames(flagInHelp, help) {
			if known["flag dormouse "+command+" "+flag] {
				found.add("flag dormouse", command, flag)
			} else {
				flags = append(flags, flag)
			}
		}
		for _, flag := range accepted(flags, "--zzzzzz", func(flag string) string { return run(command, flag+"=1", "--help") }) {
			found.add("flag dormouse", command, flag)
		}
		for _, variable := range findNames(variableInHelp, run(command, "--help")) {
			found.add("variable", variable, "of the commands")
		}
	}
	return found
}

// listBenchCommands lists the commands of dormouse-bench and their flags, which its help
// prints from their definitions.
func listBenchCommands(t *testing.T, b build) surface {
	run, found := runnerOf(t, b, "dormouse-bench"), surface{}
	for _, command := range findNames(commandInHelp, run("help")) {
		found.add("command dormouse-bench", command)
		for _, flag := range findNames(definedFlag, run(command, "--help")) {
			found.add("flag dormouse-bench", command, "--"+flag)
		}
	}
	return found
}
