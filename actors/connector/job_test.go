package connector

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"reflect"
	"testing"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/internal/util/msgcode"
)

func full() Job {
	j := Job{Kind: Register, Form: CSV, State: Waiting, File: "m.csv", Size: 300, Pieces: 1, Read: 256, Results: 2}
	j.Add(Outcome{Line: 2, Name: "b", Result: Created}, nil)
	j.Add(Outcome{Line: 3, Name: "a", Result: Fault, Column: "x", Reason: "is odd"}, nil)
	return j
}

func TestRecord(t *testing.T) {
	for text, want := range map[string]Job{
		"01010002" + "04616e6e61" + "00" + "000001000000" + "020800" + "07" + "00000000000000":                                               {Kind: Shell, State: Waiting, Tenant: "anna", Command: 1, Cursor: []byte{8, 0}},
		"01020102" + "00" + "056d2e637376" + "ac02010003800202" + "00" + "07" + "01000000000001" + "03" + "0161" + "0178" + "066973206f6464": full(),
	} {
		raw := want.Append(nil)
		if got := hex.EncodeToString(raw); got != text {
			t.Errorf("%+v\n got %s\nwant %s", want, got, text)
		}
		got, err := ParseJob(raw)
		if err != nil || !reflect.DeepEqual(*got, want) {
			t.Errorf("%+v came back as %+v, %v", want, got, err)
		}
		for n := range raw {
			if got, err := ParseJob(raw[:n]); err == nil && len(got.Faults) == len(want.Faults) {
				t.Errorf("%s: %d bytes are a job", text, n)
			}
		}
	}
}

func FuzzParseJob(f *testing.F) {
	j := full()
	f.Add(j.Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		j, err := ParseJob(b)
		if err != nil {
			return
		}
		again, err := ParseJob(j.Append(nil))
		if err != nil || !reflect.DeepEqual(j, again) {
			t.Fatalf("%+v came back as %+v, %v", j, again, err)
		}
	})
}

func TestPiecesLieInOrder(t *testing.T) {
	if got := fmt.Sprintf("%x %x", FileKey(ids.Operation(1), 258), ResultKey(ids.Operation(1), 0)); got != "00000000000000010000000102 00000000000000010100000000" {
		t.Error(got)
	}
}

func TestRows(t *testing.T) {
	for want, o := range map[string]Outcome{
		"2;urn:a;created;;\r\n":                                      {Line: 2, Name: "urn:a"},
		"3;\"a;\"\"b\";error;lwm2m psk_key;is missing\r\n":           {Line: 3, Name: `a;"b`, Result: Fault, Column: "lwm2m psk_key", Reason: "is missing"},
		"4;\" a\";duplicate;;\"belongs to another; or to none\"\r\n": {Line: 4, Name: " a", Result: Duplicate, Reason: "belongs to another; or to none"},
	} {
		if got := string(o.AppendRow(nil)); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// TestOperation: what people see of a file while it is read, and of its end.
func TestOperation(t *testing.T) {
	j, op, now := full(), operations.Operation{Status: operations.Pending}, time.UnixMilli(5)
	j.Show(&op, now, "/r")
	if op.Status != operations.Executing || !op.Updated.Equal(now) || op.Output != "1 created, 1 error" ||
		op.Extra != `{"dormouse_BulkRegistration":{"progress":85,"bytes":300,"lines":2,"created":1,"error":1,"file":"m.csv","results":"/r"}}` ||
		op.Results != `[{"line":3,"endpointId":"a","column":"x","reason":"is odd"}]` {
		t.Errorf("%+v", op)
	}
	j.End(&op, "")
	j.Show(&op, now, "/r")
	if op.Status != operations.Failed || op.Failure != "1 of 2 lines have errors; the other lines were processed" || j.Progress() != 100 {
		t.Errorf("%+v", op)
	}
	good := Job{Kind: Remove}
	good.End(&op, "")
	if op.Status != operations.Successful || op.Failure != "" || good.Summary() != "nothing to do" {
		t.Errorf("%+v", op)
	}
	good.End(&op, "cancelled")
	if op.Status != operations.Failed || op.Failure != "cancelled" {
		t.Errorf("%+v", op)
	}
}

// TestFaultsAreBounded: an operation does not grow with its file.
func TestFaultsAreBounded(t *testing.T) {
	j := Job{Kind: Register}
	for i := range 3 * MaxFaults {
		j.Add(Outcome{Line: i, Result: Fault}, nil)
	}
	var shown []struct{ Line int }
	if err := json.Unmarshal(j.faults(), &shown); err != nil || len(shown) != MaxFaults || shown[MaxFaults-1].Line != MaxFaults-1 || j.Lines() != 3*MaxFaults {
		t.Errorf("%d faults, %v", len(shown), err)
	}
}

func TestCodesOfRowsAreShownOnlyOnRequest(t *testing.T) {
	rows := (&Outcome{Line: 2, Name: "a", Result: Duplicate, Reason: "r", Code: msgcode.Differs}).AppendRow(nil)
	rows = (&Outcome{Line: 3, Name: "b"}).AppendRow(rows)
	if got, err := GuardRows(rows); err != nil || string(got) != "2;a;duplicate;;r\r\n3;b;created;;\r\n" {
		t.Errorf("without codes: %q, %v", got, err)
	}
	if got, err := GuardCodedRows(rows); err != nil || string(got) != "2;a;duplicate;;r;DIFFERS\r\n3;b;created;;;\r\n" {
		t.Errorf("with codes: %q, %v", got, err)
	}
}
