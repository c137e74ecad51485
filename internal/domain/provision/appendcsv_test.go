package provision

import (
	"bytes"
	"io"
	"testing"
)

// TestExport: what is written is read back, but for lists of servers.
func TestExport(t *testing.T) {
	all := everything()
	all.Servers, all.ServerURI, all.later = nil, "coaps://h:5784", nil
	odd := Device{Endpoint: "a;\"b\" ", Name: " x", Mode: NoSec}
	generated := Device{Endpoint: "g", Mode: PSKGenerated, PSKKey: NewKey([]byte{1, 2}), ServerURI: "coaps://h"}
	listed := Device{Endpoint: "l", Mode: NoSec, Servers: []Server{{URI: "coap://h"}}}
	file := AppendHeader(nil)
	for _, d := range []Device{all, odd, generated, listed} {
		file = d.AppendCSV(file)
	}
	r, err := NewReader(bytes.NewReader(file), Options{})
	if err != nil || len(r.Unknown()) > 0 {
		t.Fatal(err, r.Unknown())
	}
	for i, want := range []Device{all, odd, {Endpoint: "g", Mode: PSK, PSKID: "g", PSKKey: NewKey([]byte{1, 2}), BootstrapMode: NoSec, ServerURI: "coaps://h"}, {Endpoint: "l", Mode: NoSec}} {
		line, err := r.Next()
		if err != nil || line.Faults != nil || !equal(line.Device, want) {
			t.Errorf("line %d: %+v, %v\nwant %+v", i, line, err, want)
		}
	}
	if _, err := r.Next(); err != io.EOF {
		t.Error(err)
	}
}
