package config

import (
	"slices"
	"testing"
)

func TestSharedSettings(t *testing.T) {
	for _, name := range shared {
		if !slices.ContainsFunc(settings, func(s setting) bool { return s.isNamedBy(name) }) {
			t.Errorf("%s is no setting", name)
		}
	}
	loaded, err := Load(Sources{Args: []string{"--public-host", "lwm2m.example.com"}})
	if err != nil {
		t.Fatal(err)
	}
	c := loaded.Config
	if err := find("oidc-client-secret").set(&c, "hunter2"); err != nil {
		t.Fatal(err)
	}
	values := c.Shared(func(text string) string { return "digest of " + text })
	if _, local := values["data"]; local || values["public-host"] != "lwm2m.example.com" || values["oidc-client-secret"] != "digest of hunter2" {
		t.Errorf("got %v", values)
	}
}
