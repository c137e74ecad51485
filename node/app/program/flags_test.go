package program

import (
	"cmp"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/internal/util/cmdtree"
	"dormouse/node/cli"
)

// outline is a cmdtree.Page that collects the verbs and their flags.
type outline struct {
	commands []string
	verbs    []string                   // as "command verb"
	synopses map[string]string          // by "command" or "command verb"
	flags    map[string][]cmdtree.Entry // by "command" or "command verb"
	section  string
}

func newOutline() *outline {
	o := &outline{synopses: map[string]string{}, flags: map[string][]cmdtree.Entry{}}
	cmdtree.WriteReference(o)
	return o
}

func (o *outline) Heading(level int, title string) {
	switch o.section = title; level {
	case 2:
		o.commands = append(o.commands, title)
	case 3:
		o.verbs = append(o.verbs, title)
	}
}

func (o *outline) Code(lines []string) {
	for _, line := range lines {
		words := strings.Fields(line)
		for n := 2; n <= min(3, len(words)); n++ {
			name := strings.Join(words[1:n], " ")
			o.synopses[name] = cmp.Or(o.synopses[name], strings.TrimPrefix(line, "dormouse "))
		}
	}
}

func (o *outline) Paragraph(string)           {}
func (o *outline) List(flags []cmdtree.Entry) { o.flags[o.section] = flags }

// fillIn replaces the placeholders of a synopsis with values, and leaves out what is optional.
func fillIn(synopsis string) string {
	values := map[string]string{"FILE": "-", "MAPPING": "-", "DURATION": "1ms", "NAME=NUMBER...": "devices=1", "MODE": "report", "HOURS": "01:00-04:00",
		"TIME": "2027-03-01T02:00:00Z"}
	var words []string
	for _, word := range strings.Fields(synopsis) {
		switch {
		case strings.HasPrefix(word, "["):
		case values[word] != "":
			words = append(words, values[word])
		case word == strings.ToUpper(word):
			words = append(words, "10")
		default:
			words = append(words, word)
		}
	}
	return strings.Join(words, " ")
}

// With a flag of a sibling, a verb does nothing and ends with status 2.
func TestEachVerbWithEachFlagOfItsSiblings(t *testing.T) {
	suite.Integration(t)
	api, o := newRecordingAPI(t), newOutline()
	refused := 0
	for _, verb := range o.verbs {
		command, _, _ := strings.Cut(verb, " ")
		synopsis := o.synopses[verb]
		for name, term := range o.siblingFlags(command, verb) {
			line := fillIn(synopsis + " " + term)
			status, out, errOut, requests := api.call(line, "00\n")
			if status != cli.Usage || !strings.Contains(errOut, "does not accept "+name+";") || out+requests != "" {
				t.Errorf("%s: status %d\n%s%s%s", line, status, out, errOut, requests)
			}
			refused++
		}
	}
	if refused < 100 {
		t.Errorf("only %d flags were tried", refused)
	}
}

// siblingFlags returns the flags that only other verbs of the command have: "--name VALUE" by "--name".
func (o *outline) siblingFlags(command, verb string) map[string]string {
	found := map[string]string{}
	for sibling, flags := range o.flags {
		for _, f := range flags {
			if strings.HasPrefix(sibling, command+" ") {
				found[strings.Fields(f.Term)[0]] = f.Term
			}
		}
	}
	for _, f := range append(o.flags[command], o.flags[verb]...) {
		delete(found, strings.Fields(f.Term)[0])
	}
	return found
}

// A command that ignored one of these flags would do something else than the user asked for.
func TestFlagsThatWouldChangeTheResultAreRefused(t *testing.T) {
	api := newRecordingAPI(t)
	for _, line := range []string{
		"types remove 20000 --dry-run", "types set 3 1 {} --dry-run", "types -dry-run remove 20000", "types add - --version 1.1",
		"operations cancel --device m1 --last 1", "operations cancel --device m1 --last 50", "operations cancel --device m1 --status failed", "operations cancel 9 --since 2h",
		"devices add m1 --state suspended", "devices add m1 --group g", "devices add m1 --generate", "devices export --silent 7d",
		"devices import - --group g", "devices import - --generate", "devices remove m1 --silent 7d", "devices remove-all - --state suspended", "devices remove-all - --format leshan",
		"devices remove m1 --keys", "devices remove m1 --psk id", "devices remove-all - --keys", "devices list --psk id", "devices export --format leshan",
		"decoders remove a --secret-file f", "decoders remove a --authorization-file f", "decoders try a 00 --timeout 5s",
		"operations cancel --group a --group b", "devices list --state active --state suspended", "tail --filter a --filter b", "tail --device ~",
		"certificates revoke --file a --file b",
		"bulk list --start 2027-03-01T02:00Z", "bulk devices 1 --wait 5s",
		"bulk cancel 1 --device m1", "bulk cancel 1 --start 2027-03-01T02:00Z", "bulk list --group g", "bulk retry 1 --filter *",
		"firmware update m1 a 1 --version-resource /3/0/19", "firmware remove a --type t", "firmware list --type t",
		"decoders retry a --device 7", "decoders try a 00 --secret-file -", "tenants remove t --admin ann", "tokens remove 1 --days 5", "test-device --list --case 101",
		"operations cancel 9 --json", "types remove 20000 --dry-run=false", "devices add m1 --state active", "devices move m1 t --psk ~",
	} {
		if status, out, errOut, requests := api.call(line, "00\n"); status != cli.Usage || out+requests != "" || !strings.Contains(errOut, " --") {
			t.Errorf("%s: status %d\n%s%s%s", line, status, out, errOut, requests)
		}
	}
}

func TestHarmlessFlagsOnlyWarn(t *testing.T) {
	api := newRecordingAPI(t)
	for line, flag := range map[string]string{
		"devices add m1 securityMode=PSK_GENERATED": "--generate",
		"bulk run --filter * read /3":               "--json",
		"tenants add t":                             "--generate",
		"test-device --list":                        "--json",
		"backup --list nosuch":                      "--api URL",
		"version":                                   "--json",
	} {
		status, out, errOut, requests := api.call(line+" "+flag, "")
		wantStatus, wantOut, _, wantRequests := api.call(line, "")
		warning := "has no effect"
		if line == "version" {
			warning = `warning: ignoring "--json"`
		}
		if status == cli.Usage || status != wantStatus || out != wantOut || requests != wantRequests || !strings.Contains(errOut, warning) {
			t.Errorf("%s %s: status %d, want %d\n%s%s%s", line, flag, status, wantStatus, out, errOut, requests)
		}
	}
}
