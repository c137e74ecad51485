package placement

import (
	"encoding/hex"
	"encoding/json"
	"maps"
	"strings"
	"testing"
	"time"

	"dormouse/cluster/shards"
)

func TestStoredOutages(t *testing.T) {
	o := Outages{7: {DownFor: 30 * time.Minute, Lost: true, Remaining: 17, Obstacle: NoSpace}, 2: {DownFor: time.Minute}}
	b := o.Append(nil)
	if got := hex.EncodeToString(b); got != "01"+"0000000000000002000000003c"+"000000000000000701030011880e" {
		t.Errorf("the bytes are %s", got)
	}
	if parsed, err := ParseOutages(b); err != nil || !maps.Equal(parsed, o) {
		t.Errorf("parsed %v: %v", parsed, err)
	}
	for n := range len(b) {
		endsEntry := n == 1 || n == 14
		if _, err := ParseOutages(b[:n]); (err == nil) != endsEntry {
			t.Errorf("the first %d bytes: %v", n, err)
		}
	}
	if _, err := ParseOutages([]byte{2}); err == nil {
		t.Error("an unknown version is accepted")
	}
}

func TestReportAsJSON(t *testing.T) {
	b, err := json.Marshal(Report{Room: 9, Replicas: []Replica{{Group: shards.Status{Shard: 3}, Bytes: 5}}})
	if text := string(b); err != nil || !strings.HasPrefix(text, `{"room":9,"replicas":[{"group":{"Shard":3,`) || !strings.HasSuffix(text, `},"bytes":5}]}`) {
		t.Errorf("%s: %v", b, err)
	}
}
