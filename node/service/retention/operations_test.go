package retention

import (
	"testing"
	"time"

	"dormouse/codec/platform"
)

func TestRulesForOperationsAndForAllDataAreIndependent(t *testing.T) {
	rule := func(id, data string, days int64) platform.RetentionRule {
		return platform.RetentionRule{ID: id, DataType: data, Type: "*", Fragment: "*", Source: "*", MaximumAge: days}
	}
	rules := []platform.RetentionRule{rule("1", "*", 5), rule("2", "OPERATION", 9), rule("3", "OPERATION", 30)}
	for i, want := range []string{"", "This rule has no effect: rule 3 keeps the same data for 30 days.", ""} {
		if got := warningOf(policyWith(rules...), i); got != want {
			t.Errorf("rule %s has the warning %q", rules[i].ID, got)
		}
	}
	rules[2].Source = "7"
	now := time.Now()
	if k := policyWith(rules[1:]...).cutoffs(now); k.Since != policyWith().cutoffs(now).Since || len(k.Rules) > 0 {
		t.Errorf("rules for operations give the cutoffs %+v", k)
	}
}
