package operationview

import (
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/client"
	"dormouse/node/ui/web/words"
)

func TestEachLineHasItsOwnResult(t *testing.T) {
	o := Operation{client.Operation{Results: []client.LineResult{
		{Code: "2.05", Values: []byte(`{"/1/0/1":60}`)}, {Code: "2.04"}, {Code: "2.05", Values: []byte(`{"/1/0/1":90}`)},
		{Code: "2.05", Values: []byte(`{"/3/0/9":{"pmin":"5"}}`)},
	}}}
	o.Command.Text = "read /1/0/1\nwrite /1/0/1 90\nread /1/0/1\ndiscover /3/0/9"
	lifetime := platform.LineDetails{Resources: []platform.NamedPath{{Path: "/1/0/1", Name: "Lifetime"}}}
	o.TextDetails.Lines = []platform.LineDetails{lifetime, {Status: "2.04 Changed"}, lifetime, {}}
	for i, want := range []string{"/1/0/1 Lifetime: 60", "2.04 Changed", "/1/0/1 Lifetime: 90", `/3/0/9 {"pmin":"5"}`} {
		if got := newLineViews(&o)[i].Result; got != want {
			t.Errorf("line %d: got %q, want %q", i+1, got, want)
		}
	}
}

func TestAnUpdateTellsItsProgress(t *testing.T) {
	o := Operation{client.Operation{
		Status: "EXECUTING", FirmwareStatus: &platform.FirmwareStatus{Text: "Installing."},
	}}
	o.Firmware.Name, o.Firmware.Version = "meter", "2.0"
	opView := New(&o, words.Clock{})
	if opView.Text != "Update the firmware to meter 2.0" || opView.Says.Before != "Installing." || opView.Cancellable {
		t.Errorf("%+v", opView)
	}
}

func TestOperationNamesAnUpdateInWords(t *testing.T) {
	for text, want := range map[string]string{
		"fwupdate meter;2.0;https://example.com/7#sha256=ab": "Update the firmware to meter 2.0",
		"read /3/0\nfwupdate -f meter;2.0;": "read /3/0\nUpdate the firmware to meter 2.0, " +
			"even if the device already runs that version",
		"read /3/0": "read /3/0",
	} {
		var o Operation
		o.Command.Text = text
		got := New(&o, words.Clock{Zone: time.UTC})
		if got.Text != want || !strings.HasSuffix(want, got.Lines[len(got.Lines)-1].Text) {
			t.Errorf("%q shows as %+v", text, got)
		}
	}
}
