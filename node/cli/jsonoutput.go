package cli

import (
	"encoding/json"
	"io"
	"iter"
	"strings"
)

// jsonFlag declares --json. The command must print through printTable, printList or printResult, which obey the flag.
func (inv *invocation) jsonFlag(f *flagSet) {
	f.BoolVar(&inv.json, "json", false, "print the result as JSON")
}

// addJSONFlags gives --json to the subcommands list and show, unless they declare a format of their own for it.
func (inv *invocation) addJSONFlags(verbs []command) {
	for i, verb := range verbs {
		name, _, _ := strings.Cut(verb.Use, " ")
		if name != "list" && name != "show" {
			continue
		}
		verbs[i].Flags = func(f *flagSet) {
			if verb.Flags != nil {
				verb.Flags(f)
			}
			if f.Lookup("json") == nil {
				inv.jsonFlag(f)
			}
		}
	}
}

// printResult prints result as JSON if --json was given, and otherwise calls printText.
func (inv *invocation) printResult(result any, printText func() error) error {
	if !inv.json {
		return printText()
	}
	out := json.NewEncoder(inv.Out)
	out.SetEscapeHTML(false)
	return out.Encode(result)
}

// printList prints the items as a JSON array if --json was given, and otherwise the table that describes them.
func printList[T any](inv *invocation, items []T, table [][]string) error {
	neverNull := append([]T{}, items...)
	return inv.printResult(neverNull, func() error { return inv.printRows(table) })
}

// printJSONArray prints the items of a list as they arrive. After an error, the array stays open, so that no program
// can mistake it for the whole list.
func printJSONArray(out io.Writer, items iter.Seq2[json.RawMessage, error]) error {
	separator := "["
	end := "[]\n"
	for item, err := range items {
		if err == nil {
			_, err = io.WriteString(out, separator+string(item))
		}
		if err != nil {
			return err
		}
		separator = ",\n"
		end = "]\n"
	}
	_, err := io.WriteString(out, end)
	return err
}
