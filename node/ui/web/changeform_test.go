package web

import "testing"

func TestABlankedSecretKeepsItsType(t *testing.T) {
	for value, want := range map[string]string{`"password"`: `"..."`, `{"token":"abc"}`: `{"token":""}`} {
		if got := string(blankSecret([]byte(value))); got != want {
			t.Errorf("%s becomes %s, want %s", value, got, want)
		}
	}
}
