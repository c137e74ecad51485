package config

import (
	"reflect"
	"strings"
	"testing"
)

func loadYAML(text string) (*Loaded, error) {
	return Load(Sources{Args: []string{"--config", "f"}, ReadFile: func(string) ([]byte, error) { return []byte(text), nil }})
}

func TestYAMLAsPeopleSaveIt(t *testing.T) {
	const clean = "node: a\nzone: a\naccept-unknown: false\nhttp-insecure: true\ncoap: off\n"
	want, err := loadYAML(clean)
	if err != nil {
		t.Fatal(err)
	}
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(clean) }
	for name, text := range map[string]string{
		"Notepad":        "\ufeff" + with("\n", "\r\n"),
		"PowerShell":     "\xff\xfe" + strings.Join(strings.Split(clean, ""), "\x00") + "\x00",
		"CR alone":       with("\n", "\r"),
		"markers":        "---\n" + clean + "---\n",
		"capitals":       with("false", "False", "true", "TRUE", "off", "Off"),
		"YAML 1.1":       with("false", "no", "true", "yes", "off", "false"),
		"alias":          with("node: a", "node: &n a", "zone: a", "zone: *n"),
		"block scalar":   with("zone: a", "zone: >\n  a"),
		"no-break space": with("zone: a", "zone: a\u00a0"),
	} {
		if got, err := loadYAML(text); err != nil || !reflect.DeepEqual(got.Config, want.Config) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func TestYAMLMistakesAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		"node: a\n---\nzone: b\n":    "line 2: the file must contain only one YAML document",
		"join:\n\t- a:1\n":           "line 2: found character that cannot start any token",
		"node: a\n# Z\xe4hler\n":     "line 2 is not valid UTF-8",
		"node:a\nzone: b\n":          "line 2: mapping values are not allowed",
		"node: a\nzone:\u00a0b\n":    "could not find expected ':'",
		"node: a\ncoap: [::]:5783\n": "yaml: line ",
		`data: "C:\data"`:            "unknown escape character",
		"data: “/srv”":               "typographic quotes",
		"log_level: info":            "did you mean log-level?",
	} {
		if _, err := loadYAML(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestBooleansStandForOnAndOff(t *testing.T) {
	for _, s := range settings {
		for word, boolean := range map[string]string{off: "false", on: "true"} {
			want, err := loadYAML(s.name + ": " + word)
			if err != nil || !s.hasChoice(word) && (word == on || !strings.Contains(s.help, " off ") && s.show(new(Default())) != off) {
				continue // the word has no special meaning for this setting
			}
			if got, err := loadYAML(s.name + ": " + boolean); err != nil || !reflect.DeepEqual(got.Config, want.Config) {
				t.Errorf("%s: %s differs from %s (%v)", s.name, boolean, word, err)
			}
			if got, err := Load(Sources{Environ: []string{variable(s.name) + "=" + boolean}}); err != nil || !reflect.DeepEqual(got.Config, want.Config) {
				t.Errorf("%s=%s differs from %s (%v)", variable(s.name), boolean, word, err)
			}
		}
	}
	if got, err := loadYAML("zone: no\nmail-tls: false"); err != nil || got.Config.Zone != "no" || got.Config.Mail.TLS != off {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestPathSettingsRejectURLs(t *testing.T) {
	for _, name := range []string{"config", "data", "seal-key-file", "http-cert", "firmware-key", "mail-password-file", "cluster-ca"} {
		const url = "s3://bucket/a"
		_, byFlag := Load(Sources{Args: []string{"--" + name, url}})
		_, byVariable := Load(Sources{Environ: []string{variable(name) + "=" + url}})
		failures := []error{byFlag, byVariable}
		if name != fileName {
			_, byKey := loadYAML(name + ": " + url)
			failures = append(failures, byKey)
		}
		for _, err := range failures {
			if err == nil || !strings.Contains(err.Error(), "only a local path") {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}
