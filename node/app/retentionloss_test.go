package app_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

func TestRetentionRuleThatStopsKeepingDataSaysSo(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	const loss = "some events are kept for 400 instead of 3650 days"
	add := func() string {
		var rule struct{ ID string }
		check(t, json.Unmarshal(caller{t, n.api}.do("POST", platform.RetentionPath, `{"dataType":"*","maximumAge":3650}`), &rule))
		return rule.ID
	}
	first := add()
	second := add()
	for _, step := range []struct {
		id       string
		wantLoss bool
	}{{first, false}, {second, true}} {
		_, told := typed(t, n)(cli.Done, "", "retention", "remove", step.id)
		if strings.Contains(told, loss) != step.wantLoss {
			t.Errorf("removing the rule %s: %s", step.id, told)
		}
	}
	narrowed := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, "PUT", platform.RetentionPath+"/"+add(), `{"type":"water"}`))
	if !strings.Contains(narrowed.Header.Get("Warning"), loss) {
		t.Errorf("narrowing a rule: %v", narrowed.Header)
	}
}
