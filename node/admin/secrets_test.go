package admin

import (
	"encoding/json"
	"strings"
	"testing"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// oldAudit has entries of a release that blanked nothing.
type oldAudit struct{ api.Access }

func (oldAudit) Audit(*access.Principal, access.AuditID, int) ([]access.Entry, error) {
	return []access.Entry{
		{ID: 3, Activity: "operation.removed", Before: json.RawMessage(`{"c8y_Command":{"text":"read /11/0/6","result":"/11/0/6 Secret: hunter"},` +
			`"dormouse_Results":[{"line":"read /11/0/6","values":{"/11/0/6":"hunter"}}]}`)},
		{ID: 2, Activity: "bulkOperation.created", After: json.RawMessage(`{"operationPrototype":{"c8y_Command":{"text":"write /11/0/6 hunter"}},"note":"sets hunter"}`)},
		{ID: 1, Activity: "postOperations.changed", After: json.RawMessage(`{"text":"write /11/0/6 hunter"}`)},
	}, nil
}

func TestAuditSearchFindsNoSecret(t *testing.T) {
	for word, want := range map[string]int{"hunt": 0, "/11/0/6": 3} {
		f := auditFilter{texts: [][]string{strings.Fields(word)}}
		found := 0
		err := f.each(t.Context(), redactedAudit{Access: oldAudit{}}, nil, 0, func(*access.Entry) bool { found++; return true })
		if err != nil || found != want {
			t.Errorf("%s is in %d entries, want %d: %v", word, found, want, err)
		}
	}
}
