package localpath

import (
	"strings"
	"testing"
)

func TestOnlyLocalPathsPass(t *testing.T) {
	for _, path := range []string{
		"", "-", "backups/", "/srv/a://b", "./s3://bucket/", "backup-2026-11-01T10:00:00.tar", "daily@2026-11-01T10:00",
		"urn:imei:1.pem", "s3", "10:30/backup",
	} {
		if err := Check(path); err != nil {
			t.Errorf("%q: %v", path, err)
		}
	}
	for _, path := range []string{
		"s3://bucket/", " S3://bucket", "s3:/bucket/", "s3:bucket/", "file:///srv", "rest:https://host/", "git+ssh://host",
		"sftp://ann:secret@host/", "host:/srv/", "ann@host:backups/", "ann@192.0.2.1:",
	} {
		if err := Check(path); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v", path, err)
		}
	}
}
