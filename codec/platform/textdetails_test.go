package platform

import "testing"

// A client may read an operation with its text details, and write the whole body back.
func TestTextDetailsAreNeverStored(t *testing.T) {
	body := []byte(`{"deviceId":"1","status":"EXECUTING","c8y_Command":{"text":"read /3"},"dormouse_TextDetails":{}}`)
	created, err := ParseNewOperation(body)
	if err != nil || created.Fragments.Get(TextDetailsFragment) != nil {
		t.Errorf("a new operation has the fragments %s: %v", created.Fragments.Append(nil), err)
	}
	change, err := ParseOperationChange(body)
	if err != nil || change.Fragments.Get(TextDetailsFragment) != nil {
		t.Errorf("a change has the fragments %s: %v", change.Fragments.Append(nil), err)
	}
}
