package cli

import (
	"errors"
	"slices"
	"strconv"
	"strings"
)

// flagEdits holds the assignments that flags make to the fields of a request, by the field's address. They are
// postponed, because the stored or default values that they override are loaded after the flags have been parsed.
type flagEdits map[any]func()

func (e flagEdits) apply() {
	for _, assign := range e {
		assign()
	}
}

// sets reports whether a flag sets any of the fields with these addresses.
func (e flagEdits) sets(fields ...any) bool {
	return slices.ContainsFunc(fields, func(field any) bool { return e[field] != nil })
}

// declareField adds a flag that sets a field when the edits are applied.
func declareField[T any](f *flagSet, edits *flagEdits, name string, field *T, parse func(string) (T, error), help string) {
	f.Func(name, help, recordEdit(edits, field, parse))
}

// declareSwitch is like declareField for a flag that needs no value.
func declareSwitch(f *flagSet, edits *flagEdits, name string, field *bool, help string) {
	f.BoolFunc(name, help, recordEdit(edits, field, strconv.ParseBool))
}

// recordEdit returns the function that receives a flag's value. That function rejects a second value for the field, rather
// than silently replacing the first.
func recordEdit[T any](edits *flagEdits, field *T, parse func(string) (T, error)) func(string) error {
	if *edits == nil {
		*edits = flagEdits{}
	}
	return func(text string) error {
		text = strings.TrimSpace(text)
		if text == "" { // typically an unset variable in a script
			return errors.New("the value must not be empty")
		}
		if (*edits)[field] != nil {
			return errors.New("this flag conflicts with another flag that sets the same field")
		}
		value, err := parse(text)
		(*edits)[field] = func() { *field = value }
		return err
	}
}

func asText[T ~string](text string) (T, error) { return T(text), nil }

func asCount[T int | int64](text string) (T, error) {
	n, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		return 0, errors.New("the value must be a whole number, 0 or greater")
	}
	return T(n), nil
}

func asOptionalCount(text string) (*int, error) {
	n, err := asCount[int](text)
	return &n, err
}
