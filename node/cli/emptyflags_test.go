package cli

import (
	"strings"
	"testing"
)

// None of these asks a node.
func TestEmptyFiltersAreRefused(t *testing.T) {
	for _, c := range []struct {
		command func([]string, System) int
		args    []string
		want    string
	}{
		{Operations, []string{"cancel", "--device", "a", "--since", ""}, "--since has an empty value"},
		{Operations, []string{"cancel", "--device", "a", "--status", "executing"}, "cancel has no --status"},
		{Operations, []string{"list", "--device", " "}, "--device has an empty value"},
		{Devices, []string{"list", "--group="}, "--group has an empty value"},
		{Types, []string{"remove", "3303", "--version="}, "--version has an empty value"},
		{Types, []string{"remove", "3303", "--dry-run"}, "no --dry-run"},
		{Devices, []string{"add", "a", "--psk", ""}, "--psk has an empty value"},
		{Devices, []string{"show", "a", "--group", ""}, "127.0.0.1:0"},
		{Tenants, []string{"add", "t", "--admin="}, "--admin has an empty value"},
		{Users, []string{"remove", "ann", "--tenant="}, "--tenant has an empty value"},
	} {
		var said strings.Builder
		system := System{Out: &said, Err: &said, Getenv: func(name string) string {
			return map[string]string{APIVariable: "http://127.0.0.1:0"}[name]
		}}
		if status := c.command(c.args, system); status == 0 || !strings.Contains(said.String(), c.want) {
			t.Errorf("%q: status %d, %q; want %q", c.args, status, said.String(), c.want)
		}
	}
}
