package cli

import (
	"strings"
	"testing"
)

// None of these asks a node.
func TestEmptyFiltersAreRefused(t *testing.T) {
	for _, c := range []struct {
		command string
		args    []string
		want    string
	}{
		{"operations", []string{"cancel", "--device", "a", "--since", ""}, "--since must not be empty"},
		{"operations", []string{"cancel", "--device", "a", "--status", "executing"}, "cancel does not accept --status"},
		{"operations", []string{"list", "--device", " "}, "--device must not be empty"},
		{"tail", []string{"--select", " "}, "--select must not be empty"},
		{"subscriptions", []string{"add", "s", "https://example.com/s", "--kinds", "alarms", "--select", ""}, "--select must not be empty"},
		{"devices", []string{"list", "--group="}, "--group must not be empty"},
		{"types", []string{"remove", "3303", "--version="}, "--version must not be empty"},
		{"types", []string{"remove", "3303", "--dry-run"}, "does not accept --dry-run"},
		{"devices", []string{"add", "a", "--psk", ""}, "--psk must not be empty"},
		{"devices", []string{"show", "a", "--group", ""}, "show does not accept --group"},
		{"retention", []string{"add", "EVENT", "1", "--source="}, "--source must not be empty"},
		{"retention", []string{"add", "", "1"}, "must not be empty"},
		{"tenants", []string{"add", "t", "--admin="}, "--admin must not be empty"},
		{"users", []string{"remove", "ann", "--tenant="}, "--tenant must not be empty"},
	} {
		var said strings.Builder
		system := System{Out: &said, Err: &said, Getenv: func(name string) string {
			return map[string]string{APIVariable: "http://127.0.0.1:0"}[name]
		}}
		if status := Run(c.command, c.args, system); status == 0 || !strings.Contains(said.String(), c.want) {
			t.Errorf("%q: status %d, %q; want %q", c.args, status, said.String(), c.want)
		}
	}
}
