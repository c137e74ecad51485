package configfiles

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/profile"
	"dormouse/internal/util/yamlfile"
	"dormouse/node/api"
	"dormouse/node/service/alarmrules"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/wakeup"
)

func TestTheTableKnowsEveryField(t *testing.T) {
	for name, fields := range map[string][]string{
		"decoders":      append(jsonFields[api.Decoder](), jsonFields[api.DecoderChange]()...),
		"profiles":      jsonFields[profile.Profile](),
		"subscriptions": append(jsonFields[subscriptions.Subscription](), jsonFields[subscriptions.Change]()...),
		"rules":         jsonFields[alarmrules.Rule](),
		"retention":     jsonFields[platform.RetentionRule](),
		"waking":        append(jsonFields[wakeup.Settings](), jsonFields[wakeup.Change]()...),
	} {
		k := cmp.Or(kindOf(name+"/a.yaml"), kindOf(name+".yaml"))
		for _, field := range fields {
			if !slices.Contains(strings.Fields(k.fields+" "+k.status), field) {
				t.Errorf("%s: add %q to the fields or the status of the kind", name, field)
			}
		}
	}
}

func TestEveryStandardDefinitionSurvives(t *testing.T) {
	for _, o := range model.Core().Objects() {
		var shown devicetype.ProtocolJSON
		p := devicetype.NewSet(&devicetype.Uploads{Objects: []*model.Object{o}}, nil).Protocol(o.ID, o.Version)
		if err := json.Unmarshal(devicetype.AppendProtocol(nil, p, time.Time{}, time.Time{}), &shown); err != nil {
			t.Fatal(err)
		}
		key := devicetype.KeyOf(o)
		if got, err := selectDefinition(formatDefinitions(parseDefinition(&shown, key)), key); err != nil || !reflect.DeepEqual(got, o) {
			t.Errorf("%s has changed: %v", key, err)
		}
	}
}

func TestTextsSurviveAFile(t *testing.T) {
	for _, text := range []string{
		"", " ", "010", "1.10", "1e3", "true", "null", "~", "*", "<<", "a: b", "#a", "- a", "{a}", "2026-01-31", "„a“", "a\n", "\n a",
		"a\r\nb", "a\tb", "a\u2028b", "\ufeffa", "\x1b", "--- a\n# b\n", "👩‍🎨", strings.Repeat("long  words ", 30), "99999999999999999999999",
	} {
		want := object{"a": text, "b": object{text: []any{text, json.Number("9007199254740993"), json.Number("1e+21"), object{}, nil}}}
		if got, err := yamlfile.ReadObject(yamlfile.Format(want, nil)); err != nil || !equal(got, want) {
			t.Errorf("%q became %s: %v", text, encode(got), err)
		}
	}
}

func TestNamesOfFilesAndVariablesAreDistinct(t *testing.T) {
	long := strings.Repeat("水", 200)
	names := []string{"a-b", "a_b", "a.b", "a/b", "A-b", "a b", "../x", ".hidden", "con", "NUL.a", "*", "?", long + "1", long + "2"}
	seen := map[string]bool{}
	for i, path := range kindOf("profiles/a.yaml").fileNames(names) {
		base, variable := strings.ToLower(strings.TrimPrefix(path, "profiles/")), variablePrefix("x", object{"name": names[i]})
		if seen[base] || seen[variable] || len(base) > 250 || base[0] == '.' || strings.ContainsAny(base, `/\*?: `) || windowsDevice.MatchString(base) {
			t.Errorf("%q gets the file %q and the variable %s", names[i], path, variable)
		}
		seen[base], seen[variable] = true, true
	}
}

func TestHideInURLs(t *testing.T) {
	for text, want := range map[string]string{
		"https://a-very-long-host-name1.example:8443/meter-readings-v2": "https://a-very-long-host-name1.example:8443/meter-readings-v2",
		"https://h/services/T01/Zq8x7Lk2Zq8x7Lk2":                       "https://h/services/T01/${V1}",
		"https://token@h/a?YQ==":                                        "https://${V1}@h/a?${V2}",
		`execute /9/0/4 0='http://h/f?t=K',1='b'`:                       `execute /9/0/4 0='http://h/f?t=${V1}',1='b'`,
		`write /9/0 {"3":"http:\/\/h\/f?t=K"}`:                          `write /9/0 {"3":"http:\/\/h\/f?t=${V1}"}`,
		"https://h/a?sig=x/y=&empty=&bare":                              "https://h/a?sig=${V1}&${V2}&${V3}",
		`write /5/0/1 "coap://ann:pw@h/f" ${x}`:                         `write /5/0/1 "coap://ann:${V1}@h/f" $${x}`,
	} {
		if got := hideInURLs(text, numberedReferences("V")); got != want {
			t.Errorf("%s became %s, want %s", text, got, want)
		}
	}
}

func TestCommandsKeepTheirVariablesInAnyOrder(t *testing.T) {
	long := "write /5/0/1 https://files.example.com/firmware/"
	lines := []string{"write /11/0/6 " + model.Blanked, "write /11/1/6 " + model.Blanked, long + "a?key=1", long + "b?key=2"}
	together := newCommandsBody(strings.Join(lines, "\n"))
	hideInCommands(together)
	for i, line := range lines {
		alone := newCommandsBody(line)
		hideInCommands(alone)
		if got, want := listOf(together["commands"])[i], listOf(alone["commands"])[0]; got != want || got == line {
			t.Errorf("%s becomes %s in a list, but %s alone", line, got, want)
		}
	}
}
