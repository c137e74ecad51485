package auditlog

import "testing"

func TestFieldWords(t *testing.T) {
	for name, want := range map[string]string{
		"roles": "roles", "maximumAge": "days to keep", "wakeNumber": "wake number", "lwm2mRequestTimeout": "lwm2m request timeout",
		"c8y_Position": "Position",
	} {
		if got := fieldWords(name); got != want {
			t.Errorf("fieldWords(%q) = %q, want %q", name, got, want)
		}
	}
}
