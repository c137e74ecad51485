package releases

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/node/app/apptest"
)

// isBinding recognizes the audit record with which a node binds a selection of an earlier release.
func isBinding(record any) bool {
	fields, _ := record.(map[string]any)
	return fields["user"] == "management/node" && strings.HasSuffix(fmt.Sprint(fields["activity"]), ".changed")
}

// awaitBinding waits until a node has bound the selection of a definition, such as alarmRule/warm.
func (c caller) awaitBinding(definition string) {
	c.t.Helper()
	check(c.t, apptest.Eventually(func() error {
		for _, record := range c.list("/audit/auditRecords", "") {
			if isBinding(parse(string(record))) && strings.Contains(string(record), definition) {
				return nil
			}
		}
		return fmt.Errorf("no node has bound %s", definition)
	}))
}

// withoutBindings removes the audit records of bindings from got, unless want has them too.
func withoutBindings(want, got []any) []any {
	return slices.DeleteFunc(got, func(record any) bool {
		isSame := func(other any) bool { return other.(map[string]any)["id"] == record.(map[string]any)["id"] }
		return isBinding(record) && !slices.ContainsFunc(want, isSame)
	})
}
