package retention

import (
	"strings"
	"testing"

	"dormouse/codec/platform"
)

func TestShorterRetention(t *testing.T) {
	type rules = []platform.RetentionRule
	rule := func(dataType, typeName, fragment string, days int64) platform.RetentionRule {
		return platform.RetentionRule{DataType: dataType, Type: typeName, Fragment: fragment, Source: "*", MaximumAge: days}
	}
	for name, c := range map[string]struct {
		others         rules
		rule           platform.RetentionRule
		added, removed string
	}{
		"below the default":   {nil, rule("*", "*", "*", 30), "30 instead of 400", ""},
		"above the default":   {nil, rule("EVENT", "a", "*", 800), "", "400 instead of 800"},
		"equal":               {nil, rule("*", "*", "*", 400), "", ""},
		"without effect":      {rules{rule("*", "*", "*", 10)}, rule("ALARM", "*", "*", 30), "", ""},
		"over a longer rule":  {rules{rule("EVENT", "a", "*", 900)}, rule("*", "*", "*", 500), "500 instead of 900", "400 instead of 500"},
		"with two fragments":  {rules{rule("EVENT", "*", "a", 900)}, rule("EVENT", "*", "b", 500), "500 instead of 900", "400 instead of 500"},
		"beside another type": {rules{rule("EVENT", "a", "*", 900)}, rule("EVENT", "b", "*", 500), "", "400 instead of 500"},
		"operations":          {rules{rule("*", "*", "*", 10)}, rule("OPERATION", "*", "*", 900), "instead of forever", ""},
	} {
		without := policy{platform.RetentionDefaults{MaximumAge: 400}, c.others}
		with := policy{without.defaults, append(rules{c.rule}, c.others...)}
		for _, pair := range [][2]string{{describeShortening(without, with, c.rule, false), c.added}, {describeShortening(with, without, c.rule, true), c.removed}} {
			if got, want := pair[0], pair[1]; !strings.Contains(got, want) || want == "" && got != "" {
				t.Errorf("%s: got %q, want %q", name, got, want)
			}
		}
	}
}
