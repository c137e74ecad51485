package config

import "testing"

func TestValuesOfExclusiveAddresses(t *testing.T) {
	c := Default()
	if got := showExclusiveAddresses(&c); got != "on" {
		t.Errorf("the default is %s", got)
	}
	for text, want := range map[string]string{"tenants": "tenants", "on": "on", "true": "on", "off": "off", "false": "off"} {
		err := setExclusiveAddresses(&c, text)
		if got := showExclusiveAddresses(&c); err != nil || got != want || c.TenantsShareAddresses != (want == "off") {
			t.Errorf("%s is read as %s: %v", text, got, err)
		}
	}
	if setExclusiveAddresses(&c, "tenant") == nil {
		t.Error("a mistyped value is accepted")
	}
}
