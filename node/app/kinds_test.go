package app_test

import (
	"io/fs"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dormouse/internal/domain/search"
	"dormouse/node/core/system"
	"dormouse/node/service/definitions"
)

// These tests see the kinds of all services, because package app imports them.

var secretName = regexp.MustCompile(`(?i)seal|secret|key|token|password|authorization`)

func hasField(record reflect.Type, isWanted func(reflect.StructField) bool) bool {
	return record.Kind() == reflect.Struct && slices.ContainsFunc(reflect.VisibleFields(record), isWanted)
}

func TestEveryStoredKindDeclaresItsLifeCycles(t *testing.T) {
	var formats string
	pages := os.DirFS("../../docs/formats")
	for _, page := range must[[]string](t)(fs.Glob(pages, "*.md")) {
		formats += string(must[[]byte](t)(fs.ReadFile(pages, page)))
	}
	kinds := system.Declarations()
	if len(kinds) < 20 {
		t.Errorf("only %d kinds were found", len(kinds))
	}
	for _, k := range kinds {
		canPause := hasField(k.Record, func(f reflect.StructField) bool { return strings.HasPrefix(f.Name, "Pause") })
		hasSecret := hasField(k.Record, func(f reflect.StructField) bool {
			return f.Type == reflect.TypeFor[[]byte]() && secretName.MatchString(f.Name)
		})
		if !k.DeclaresRestore {
			t.Errorf("the kind %q does not say what a restore does. Add PausedByRestore to its system.NewKind if a definition can be "+
				"paused, as it must if it starts commands, messages or costs that a restored copy of the cluster would repeat. Otherwise add KeptByRestore", k.Name)
		} else if canPause && !k.IsPaused {
			t.Errorf("the kind %q can be paused, but goes on after a restore. Replace KeptByRestore by PausedByRestore", k.Name)
		}
		if hasSecret && !k.HasSealedFields {
			t.Errorf("the kind %q seems to store an encrypted secret, which would be lost with the old seal key. Add WithSealedFields "+
				"to its system.NewKind", k.Name)
		}
		if !strings.Contains(formats, "`"+k.Name+"`") {
			t.Errorf("the kind %q is not described. Add a row to the table of definitions in docs/formats/access.md", k.Name)
		}
	}
}

func jsonNames(t reflect.Type) (names []string) {
	for _, f := range reflect.VisibleFields(t) {
		if f.IsExported() && !f.Anonymous {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func TestEveryDeclaredKindIsComplete(t *testing.T) {
	if len(definitions.Declared()) == 0 {
		t.Error("no kind was found")
	}
	for _, k := range definitions.Declared() {
		expect := func(isDeclared bool, format string, args ...any) {
			t.Helper()
			if !isDeclared {
				t.Errorf("the kind "+k.Name+": "+format, args...)
			}
		}
		expect(k.Reads != 0, "set Reads to the permissions that a user needs to see the definitions")
		expect(k.Since != 0, "set Since to the newest format level, because nodes of the last release cannot store a new kind")
		expect(k.API.Example != "" && k.API.ChangeExample != "", "set API.Example and API.ChangeExample, which the tests send")

		listed := slices.Sorted(strings.FieldsSeq(k.Fields + " " + k.Status))
		expect(slices.Equal(listed, jsonNames(k.Item)), "Fields and Status have %q, but %s has %q. List each field that users edit in Fields, "+
			"so that the entity tag and the configuration files have it, and each other field in Status", listed, k.Item, jsonNames(k.Item))
		expect(slices.Equal(listed, jsonNames(k.Request)), "%s must have the fields %q, and ignore those of Status, so that a client can "+
			"send back what it has read", k.Request, listed)
		expect(k.IsEdited("name") && slices.Contains(listed, "warnings"), "add the fields Name and Warnings to %s", k.Item)

		hasBindings := hasField(k.Record, func(f reflect.StructField) bool { return f.Type == reflect.TypeFor[search.Selections]() })
		selects := hasBindings || k.Selects || k.IsEdited("filter") || k.IsEdited("group")
		expect(!selects || hasBindings && k.Selects, "give %s a field of the type search.Selections, and set Selection and SetBinding, "+
			"so that the definitions follow renamed groups and replaced devices", k.Record)
	}
}
