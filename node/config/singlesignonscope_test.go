package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestGroupGrantWithDeviceGroup(t *testing.T) {
	for value, want := range map[string]string{
		"staff=acme/operator@4711":     "staff=acme/operator@4711",
		"a@example.com=acme/reader":    "a@example.com=acme/reader",
		"staff=acme/operator@":         "numeric ID of a device group",
		"staff=acme/operator@0":        "numeric ID of a device group",
		"staff=acme/operator@North":    "numeric ID of a device group",
		"staff=acme/device-admin@4711": "only the roles reader and operator",
	} {
		var c Config
		err := addGroupGrants(&c, value)
		if got := showGroupGrants(&c); got != want && !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %s and the error %v, want %s", value, got, err, want)
		}
	}
}
