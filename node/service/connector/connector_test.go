package connector

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/connector"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/util/msgcode"
	"dormouse/node/api"
)

// TestNextLeaderGoesOn: lines that the leader before had registered without keeping an
// outcome are told as created, each is registered once, and what another one had
// registered is a duplicate.
func TestNextLeaderGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		w.devices["e3"] = 7
		first := w.service()
		file, want := "ID;securityMode\n", ""
		for i := range 1000 {
			result := "created;;"
			if i == 3 {
				result = "duplicate;endpoint id;is already registered"
			}
			file += fmt.Sprintf("e%d;NO_SEC\n", i)
			want += fmt.Sprintf("%d;e%d;%s\r\n", i+2, i, result)
		}
		id := w.upload(t, first, file)
		w.block = make(chan struct{})
		stop := w.run(t, first)
		synctest.Wait()
		if w.made != 255 { // one batch, without the duplicate
			t.Errorf("%d lines are under way, want 255", w.made)
		}
		stop() // the node is gone
		w.lead()
		w.block = nil
		second := w.service()
		defer w.run(t, second)()
		synctest.Wait()
		if got := w.results(t, second, id); got != want || w.made != 999 {
			t.Errorf("%d registrations\n%s", w.made, got)
		}
		j, _, err := second.read(w, id)
		if err != nil || j.State != connector.Ended || j.op.Status.String() != "SUCCESSFUL" || j.op.Output != "999 created, 1 duplicate" {
			t.Errorf("%+v, %v", j.op, err)
		}
		if _, found, _ := w.Get(0, wire.ClassPiece, connector.FileKey(id, 0), nil); found {
			t.Error("the file, which has keys, is still there")
		}
	})
}

func TestAFileOfSeveralStepsHasItsOutcomesInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		s := w.service()
		var file, want strings.Builder
		for i := range 2 * maxStepLines {
			fmt.Fprintf(&file, "e%d;NO_SEC\n", i)
			fmt.Fprintf(&want, "%d;e%d;created;;\r\n", i+2, i)
		}
		id := w.upload(t, s, "ID;securityMode\n"+file.String())
		defer w.run(t, s)()
		synctest.Wait()
		if w.results(t, s, id) != want.String() || w.made != 2*maxStepLines {
			t.Errorf("the outcomes are wrong, or %d devices were registered instead of %d", w.made, 2*maxStepLines)
		}
	})
}

// TestUnknownColumns: what of a file is passed over is told beside what came of it.
func TestUnknownColumns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		s := w.service()
		id := w.upload(t, s, "Endpoint_ID;colour;security mode;;remark\na;red;NO_SEC;x;\n")
		defer w.run(t, s)()
		synctest.Wait()
		j, _, err := s.read(w, id)
		if err != nil || j.op.Output != "1 created; ignored unknown columns: colour, column 4, which has no name" ||
			!strings.Contains(j.op.Extra, `"unknownColumns":["colour","column 4, which has no name"]`) {
			t.Errorf("%+v, %v", j.op, err)
		}
	})
}

// TestWarnings: a cell that is passed over is told once, and its line is done.
func TestWarnings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		s := w.service()
		id := w.upload(t, s, "endpoint id;securityMode;disableTimeout\na;NO_SEC;true\nb;NO_SEC;false\n")
		defer w.run(t, s)()
		synctest.Wait()
		const warning = "disableTimeout must be a number of seconds, not true or false, so the value is ignored and /1/x/5 is not written"
		j, _, err := s.read(w, id)
		if err != nil || j.op.Output != "2 created; warning: "+warning || !strings.Contains(j.op.Extra, `"warnings":["`+warning+`"]`) {
			t.Errorf("%+v, %v", j.op, err)
		}
	})
}

// TestLostLeadership: who led the shard before writes nothing more.
func TestLostLeadership(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		s := w.service()
		id := w.upload(t, s, "ID;securityMode\na;NO_SEC\n")
		w.block = make(chan struct{})
		stop := w.run(t, s)
		synctest.Wait()
		w.lead() // another one led meanwhile
		close(w.block)
		synctest.Wait()
		if got := w.results(t, s, id); got != "" {
			t.Errorf("kept under another leadership: %s", got)
		}
		<-time.After(2 * again) // the job is begun anew
		synctest.Wait()
		if got := w.results(t, s, id); got != "2;a;created;;\r\n" {
			t.Errorf("in the end: %s", got)
		}
		stop()
	})
}

// TestBounds: twenty files wait, and commands as many as the node allows; a file that does
// not come to its end is forgotten.
func TestBounds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(time.Date(2026, 12, 18, 0, 0, 0, 0, time.UTC))) // IDs begin in 2025
		w := newWorld()
		s := w.service()
		for range MaxPending {
			if _, err := beginFile.Call(t.Context(), s, beginArgs{Upload: api.BulkFile{Form: connector.CSV}}); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := beginFile.Call(t.Context(), s, beginArgs{Upload: api.BulkFile{Form: connector.CSV}}); !errors.Is(err, api.ErrLimit) {
			t.Errorf("one more: %v", err)
		}
		at, _ := s.o.Door.Led(0)
		for i := range 4 {
			if _, err := s.Submit(at, "", platform.NewOperation{Text: "help"}, nil); (err == nil) != (i < 3) {
				t.Errorf("command %d: %v", i, err)
			}
		}
		<-time.After(receiveFor + time.Second)
		defer w.run(t, s)()
		synctest.Wait()
		if _, err := beginFile.Call(t.Context(), s, beginArgs{Upload: api.BulkFile{Form: connector.CSV}}); err != nil {
			t.Errorf("later: %v", err)
		}
	})
}

// TestUploadIsCutOff: nothing stays of a file that breaks off, or is too long.
func TestUploadIsCutOff(t *testing.T) {
	w := newWorld()
	s := w.service()
	long := "ID;securityMode\n" + strings.Repeat("x", 10_000_001)
	if _, err := s.Upload(t.Context(), "", api.BulkFile{Form: connector.CSV}, strings.NewReader(long)); !errors.Is(err, api.ErrTooLarge) {
		t.Error(err)
	}
	if w.Count() != 0 {
		t.Errorf("%d records are left", w.Count())
	}
	at, _ := s.o.Door.Led(0)
	w.leads = nil
	if _, err := s.begin(t.Context(), at, &beginArgs{}); !errors.Is(err, endpoint.ErrElsewhere) {
		t.Errorf("led by another node: %v", err)
	}
}

func TestResealFiles(t *testing.T) {
	w := newWorld()
	s := w.service()
	id := w.upload(t, s, "ID;securityMode\n"+strings.Repeat("x", 3*connector.PieceSize))
	w.ring = 2
	if n, err := s.Reseal(0); n != 4 || err != nil {
		t.Errorf("%d pieces, %v", n, err)
	}
	if n, err := s.Reseal(0); n != 0 || err != nil {
		t.Errorf("again: %d pieces, %v", n, err)
	}
	if sealed, _, _ := w.Get(0, wire.ClassPiece, connector.FileKey(id, 0), nil); string(sealed[:3]) != "\x02ID" {
		t.Errorf("%q", sealed[:3])
	}
	if err := s.Retire(t.Context(), ""); err != nil || w.Count() != 0 {
		t.Errorf("%d records are left of a tenant, %v", w.Count(), err)
	}
}

// TestNamed: what is told of a line has no value of it.
func TestNamed(t *testing.T) {
	for rejection, want := range map[*msgcode.Rejection]string{
		msgcode.RejectValue("lwm2mPskId", "00ff", "belongs to another endpoint"): "lwm2m psk_id|belongs to another endpoint",
		msgcode.RejectValue("endpointId", `a " b`, "is already registered"):      "endpoint id|is already registered",
	} {
		if column, reason := named(rejection.Subject); column+"|"+reason != want {
			t.Errorf("%v: %s|%s", rejection, column, reason)
		}
	}
}

// TestCallsOfLines are different ones for each line and job, and grow with time.
func TestCallsOfLines(t *testing.T) {
	at := time.Date(2026, 12, 18, 0, 0, 0, 0, time.UTC)
	a := worker{id: ids.NextOperation(3, at, 0)}
	b := worker{id: ids.NextOperation(3, at, a.id)}
	c := worker{id: ids.NextOperation(3, at.Add(time.Millisecond), b.id)}
	if a.callOf(1) == a.callOf(2) || a.callOf(1) == b.callOf(1) || c.callOf(1) <= a.callOf(1<<20-1) || a.callOf(1) != a.callOf(1) {
		t.Errorf("%x %x %x", a.callOf(1), b.callOf(1), c.callOf(1))
	}
}
