package firmware

import (
	"bytes"
	"testing"
)

func TestStoredJobGetsItsCredentialsBack(t *testing.T) {
	const url = "https://vendor:hunter1@firmware.example/meter.bin?token=hunter2"
	j := &Job{Package: Package{URL: url}}
	j.uri = url
	j.Verdict = "Cannot fetch " + url
	redacted, originals := j.WithoutCredentials()
	redacted.Sealed = []byte("encrypted")
	record := redacted.Append(nil)
	if bytes.Contains(record, []byte("hunter")) || j.Package.URL != url || j.uri != url {
		t.Fatalf("the record is %q, and the running job has the URL %s", record, j.Package.URL)
	}
	stored, err := Parse(record)
	if err != nil {
		t.Fatal(err)
	}
	stored.RestoreCredentials(originals)
	if stored.Package.URL != url || stored.uri != url || string(stored.Sealed) != "encrypted" {
		t.Errorf("the stored job is %+v", stored)
	}
}
