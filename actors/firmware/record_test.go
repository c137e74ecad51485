package firmware

import (
	"encoding/hex"
	"reflect"
	"slices"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/util/msgcode"
)

// The machine is tested with its endpoint and the simulated client, in node/test/updates.

// full has a value in every field that is stored.
func full() *Job {
	at := time.UnixMilli
	return &Job{
		Holder: Holder{"acme", 1 << 63, 2}, Package: Package{"meter", "2.0", "/u"}, Force: true, Token: Token{1, 15: 2},
		VersionResource: lwm2m.NewPath(3, 0, 19),
		Stage:           Push, Image: Image{4096, [32]byte{3, 31: 4}, "ref"}, Verdict: "verdict",
		step: WriteBlock, due: at(1), sent: Sent{5, "sent", at(2)}, ended: at(3), waiting: "waiting",
		began:    [phases]time.Time{at(4), at(5), at(6), at(7), at(8)},
		resolved: true, fetch: true, imageFailing: at(9),
		last: struct{ state, result int }{1, 4}, lastRead: at(10), resultBefore: 6, idle: 7, registers: 8, usualGap: 20, cutOffs: 21,
		versionBefore: "1.0", versionNow: "1.1", versionInstalled: "1.2",
		touched: true, leftover: true, stopped: true, rebooted: true, overdue: true, accepted: true, deferred: at(11),
		resets: 9, errors: 10, unanswered: 11, executes: 12, attempts: 13, retries: 14,
		retried: 15, excluded: 16, lastFailure: failure{text: "failure"}, result: 17, blockSize: 512,
		transfer: transfer{byPush, "uri", true, true, 1024, 1536, 1, true, true, needsState, "token", 0x88, rate{18, 19, at(12)}},
	}
}

const golden = "0103090688018080808080808080800102ffff0101000000000000000000000000000002030000000000000000000000000000" +
	"000000000000000000000000000000000480208008800c12800401010406110d0e090a0b0c080f1005071302041418121606" +
	"080a0c0e100461636d65056d6574657203322e30022f75037265660375726905746f6b656e0473656e7403312e3003312e31" +
	"03312e320777616974696e67076661696c7572650776657264696374" + goldenResource + goldenGap + goldenCutOffs

// The last fields are optional.
const goldenResource, goldenGap, goldenCutOffs = "072f332f302f3139", "14", "15"

func TestRecord(t *testing.T) {
	for field, value := range reflect.ValueOf(*full()).Fields() {
		if value.IsZero() && !slices.Contains([]string{"cause", "tookLate", "target", "list", "Sealed"}, field.Name) { // two are brief, two are in withList, and urls_test.go has the last
			t.Errorf("%s has no value here: is it stored?", field.Name)
		}
	}
	record := full().Append(nil)
	if got := hex.EncodeToString(record); got != golden {
		t.Errorf("the record is %s", got)
	}
	if j, err := Parse(record); err != nil || !reflect.DeepEqual(j, full()) {
		t.Errorf("read as %+v, %v", j, err)
	}
	for n := range record {
		rest := golden[2*n:]
		isOptional := rest == goldenResource+goldenGap+goldenCutOffs || rest == goldenGap+goldenCutOffs || rest == goldenCutOffs
		if _, err := Parse(record[:n]); (err == nil) != isOptional {
			t.Errorf("the first %d bytes: %v", n, err)
		}
	}
}

func withList() *Job {
	j := full()
	j.target, j.list = target{componentKind, 2}, &list{
		items: []item{{Package{"modem", "2", "/m"}, componentKind, true, true, true, lwm2m.NewPath(3, 0, 19), 2, held, "note", false, false}},
		only:  true, arguments: "0", strangers: []uint16{3}, losses: 4, free: 5, watched: lwm2m.NewPath(9, 0, 1), newVersion: "6", usualGap: 7,
	}
	return j
}

const goldenList = "02" + "010205" + "0104" + "07" + "01" + "01300136" + "062f392f302f31" + "0103" +
	"01" + "010102" + "07" + "056d6f64656d0132022f6d046e6f7465" + "072f332f302f3139"

func TestRecordWithList(t *testing.T) {
	record := withList().Append(nil)
	if got := hex.EncodeToString(record); got != goldenList+golden[2:] {
		t.Errorf("the record is %s", got)
	}
	if j, err := Parse(record); err != nil || !reflect.DeepEqual(j, withList()) {
		t.Errorf("read as %+v, %v", j, err)
	}
	for n := range len(goldenList) / 2 {
		if _, err := Parse(record[:n]); err == nil {
			t.Errorf("the first %d bytes are a job", n)
		}
	}
}

func TestRecordWithFlagsOfChecksAndClearing(t *testing.T) {
	j := withList()
	j.list.clearsOther, j.list.items[0].toCheck, j.list.items[0].checked = true, true, true
	const want = "02" + "010205" + "0104" + "07" + "11" + "01300136" + "062f392f302f31" + "0103" +
		"01" + "010102" + "1f" + "056d6f64656d0132022f6d046e6f7465" + "072f332f302f3139"
	record := j.Append(nil)
	if got := hex.EncodeToString(record); got != want+golden[2:] {
		t.Errorf("the record is %s", got)
	}
	if again, err := Parse(record); err != nil || !reflect.DeepEqual(again, j) {
		t.Errorf("read as %+v, %v", again, err)
	}
}

func FuzzRecord(f *testing.F) {
	f.Add(withList().Append(nil))
	f.Add(full().Append(nil))
	f.Add(new(Job).Append(nil))
	f.Fuzz(func(t *testing.T, record []byte) {
		j, err := Parse(record)
		if err != nil {
			return
		}
		if again, err := Parse(j.Append(nil)); err != nil || string(again.Append(nil)) != string(j.Append(nil)) {
			t.Errorf("%+v became %+v, %v", j, again, err)
		}
		j.Status(time.UnixMilli(1), nil)
		j.Awaited()
	})
}

func TestToken(t *testing.T) {
	token := NewToken(0x0102030405060708, func() uint32 { return 0xfbffbf00 })
	if again, ok := ParseToken(token.String()); !ok || again != token || len(token.String()) != 22 || token.Handle() != 0x01020304 {
		t.Errorf("%s became %s", token, again)
	}
	for _, text := range []string{"", token.String()[1:], token.String() + "A", token.String()[:21] + "B", token.String()[:20] + "\r\n"} {
		if _, ok := ParseToken(text); ok {
			t.Errorf("%q is a token", text)
		}
	}
	j := full()
	if !j.Grants(j.Token) || j.Grants(token) {
		t.Error("a job grants its own token, and no other")
	}
}

// Earlier releases stored these sentences without a code.
func TestStoredSentencesKeepTheirMeaning(t *testing.T) {
	const lost, silent = "The device lost the package before it was installed.", "The device has been silent since the installation began."
	for _, text := range []string{lost, silent, "cancelled: " + lost, "cancelled: " + silent} {
		j, err := Parse((&Job{lastFailure: failure{text: text}}).Append(nil))
		if err != nil {
			t.Fatal(err)
		}
		if j.Summary().Lost != (text == lost) || IsOverdue(text) != (text == silent) {
			t.Errorf("%q: lost %t, overdue %t", text, j.Summary().Lost, IsOverdue(text))
		}
	}
}

func TestLastFailureKeepsItsCode(t *testing.T) {
	// Releases before 0.5.0 stored only these sentences.
	for code, sentence := range map[msgcode.Code]string{
		msgcode.PackageLost: "The device lost the package before it was installed.",
		msgcode.JobRestored: "The server was restored from a backup.",
		msgcode.MayHaveRun:  "The server was restored from a backup, and checks whether the update has run since.",
	} {
		record := (&Job{lastFailure: failure{code, "any wording"}}).Append(nil)
		withoutCode := (&Job{lastFailure: failure{text: code.Text()}}).Append(nil)
		if string(record) != string(withoutCode)+"\x00\x00\x00\x0c"+string(code) {
			t.Errorf("%s is stored as %q", code, record)
		}
		old := (&Job{lastFailure: failure{text: sentence}}).Append(nil)
		for _, stored := range [][]byte{record, old} {
			if j, err := Parse(stored); err != nil || j.lastFailure.code != code {
				t.Errorf("%q is read as %+v, %v; want the code %s", stored, j, err, code)
			}
		}
	}
}
