package endpoint

import (
	"encoding/hex"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"dormouse/actors/desired"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/profile"
)

// keeper is a device with two periods, /1/0/2 and /1/0/3. Its profile wants them to be 60 and 90.
type keeper struct {
	*reporter
	query    string
	periods  map[string]string
	answers  map[string]string // other answers by request, such as "PUT 1/0/2"; "" for none at all
	resets   map[string]string // the period that a write to another one sets to 1
	served   int
	instance int // of the Server object
	log      []string
}

var meterProfile = desired.Revision{Profile: "meter", Number: 1, Values: []profile.Setting{
	{Path: lwm2m.NewPath(1, 0, 2), Value: lwm2m.Integer(60)}, {Path: lwm2m.NewPath(1, 0, 3), Value: lwm2m.Integer(90)},
}}

func newKeeper(t *testing.T, query string) *keeper {
	k := &keeper{reporter: &reporter{world: newWorld(t)}, query: query, periods: map[string]string{"2": "5", "3": "90"}, answers: map[string]string{}}
	k.start = k.now
	k.register()
	return k
}

func (k *keeper) register() {
	k.message(`CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lt=60000000&lwm2m=1.1%s payload=</>;ct=110,</1/%d>`, k.query, k.instance)
	k.serve()
}

func (k *keeper) update() {
	k.message(`CON POST mid=# token=a1 path=rd/$loc`)
	k.serve()
}

func (k *keeper) reply(err error) {
	if err != nil {
		k.t.Fatal(err)
	}
}

func (k *keeper) keep(reportOnly bool) {
	k.handle(&KeepProfile{Revision: meterProfile, ReportOnly: reportOnly, Reply: k.reply})
	k.serve()
}

func (k *keeper) do(text string) {
	k.command("submit", text)
	k.serve()
}

// undo changes the first period, and says so.
func (k *keeper) undo() {
	k.periods["2"] = "5"
	k.send("/1/0/2=5")
	k.serve()
}

// wait lets time pass. The endpoint is loaded anew for each timer.
func (k *keeper) wait(d time.Duration) {
	for end := k.now.Add(d); k.now.Before(end); k.serve() {
		step := end.Sub(k.now)
		if timer := k.timer(); !timer.IsZero() {
			step = min(step, max(timer.Sub(k.now), 0))
		}
		k.e = nil
		k.advance(step)
	}
}

var keeperRequest = regexp.MustCompile(`(GET|PUT) .*path=(1/\d/?(\d?))(?:.*payload=.*?(\d+)\D*$)?`)

func (k *keeper) serve() {
	for ; k.served < len(k.asked); k.served++ {
		request := k.asked[k.served]
		if strings.Contains(request.text, "path=3/0/3") { // a campaign asks whether it still answers
			k.receive(k.peer, fmt.Sprintf("ACK 4.04 mid=%d token=%s", request.mid, hex.EncodeToString([]byte(request.token))))
			continue
		}
		m := keeperRequest.FindStringSubmatch(request.text)
		if m == nil || len(k.log) > 100 {
			k.t.Fatalf("the device is asked %s after %s", request.text, k.log)
		}
		name, resource := m[1]+" "+m[2], m[3]
		k.log = append(k.log, name)
		answer, isOther := k.answers[name]
		switch {
		case isOther:
		case m[1] == "PUT":
			k.periods[resource], k.periods[k.resets[resource]], answer = m[4], "1", "2.04"
		case resource == "":
			answer = "2.05 ct=110 payload=" + k.pack(fmt.Sprintf("/%s/2=%s /%[1]s/3=%[3]s", m[2], k.periods["2"], k.periods["3"]))
		default:
			answer = "2.05 ct=110 payload=" + k.pack("/"+m[2]+"="+k.periods[resource])
		}
		if code, rest, _ := strings.Cut(answer, " "); code != "" {
			k.now = k.now.Add(10 * time.Millisecond)
			k.receive(k.peer, fmt.Sprintf("ACK %s mid=%d token=%s %s", code, request.mid, hex.EncodeToString([]byte(request.token)), rest))
		}
	}
}

// expect compares the stored state, and the requests since the last call.
func (k *keeper) expect(state desired.State, requests ...string) {
	k.t.Helper()
	stored, err := LoadFrom(k.shard, k.e.id)
	k.reply(err)
	if got, want := strings.Join(k.log, ", "), strings.Join(requests, ", "); got != want || stored.at.Desired != state {
		k.t.Fatalf("%s after %q; want %s after %q", stored.at.Desired, got, state, want)
	}
	k.log = nil
}

const (
	checkRequest   = "GET 1/0"
	writeRequests  = "PUT 1/0/2, GET 1/0/2"
	repairRequests = writeRequests + ", " + checkRequest
)

func keptKeeper(t *testing.T, query string) *keeper {
	k := newKeeper(t, query)
	k.keep(false)
	k.expect(desired.Same, checkRequest, repairRequests)
	return k
}

func givenUpKeeper(t *testing.T) *keeper {
	k := keptKeeper(t, "")
	k.undo()
	k.expect(desired.Same, repairRequests) // the first write was not a repair
	k.undo()
	k.wait(22 * time.Hour)
	k.expect(desired.Drifted)
	k.wait(3 * time.Hour)
	k.expect(desired.Same, repairRequests)
	k.want("alarms", "")
	k.undo()
	k.want("alarms", DriftAlarm+"*1")
	return k
}

func TestDeviceThatUndoesGetsThreeWrites(t *testing.T) {
	k := givenUpKeeper(t)
	k.wait(900 * time.Hour)
	k.register()
	k.expect(desired.GivenUp)
	k.want("alarms", DriftAlarm+"*1")
	k.keep(false)
	k.expect(desired.Same, checkRequest, repairRequests)
	k.want("alarms", "")
}

func TestDeviceThatRefusesGetsThreeWrites(t *testing.T) {
	for _, answer := range []string{"4.00", "2.04"} { // the second keeps its value all the same
		k := newKeeper(t, "")
		k.answers["PUT 1/0/2"] = answer
		k.keep(false)
		k.wait(900 * time.Hour)
		k.expect(desired.GivenUp, checkRequest, repairRequests, repairRequests, writeRequests)
	}
}

func TestSleeperIsRepairedWhenItWakes(t *testing.T) {
	k := newKeeper(t, "&Q")
	k.wait(time.Hour)
	k.keep(false)
	k.wait(100 * time.Hour)
	k.expect(desired.Unknown)
	k.update()
	k.expect(desired.Same, checkRequest, repairRequests)
	k.undo()
	k.expect(desired.Same, repairRequests)
	k.wait(time.Hour)
	k.periods["2"] = "5"
	k.register()
	k.wait(100 * time.Hour)
	k.expect(desired.Drifted, checkRequest)
	k.update()
	k.update()
	k.expect(desired.Same, repairRequests)
}

func TestRepairWaitsWhileTheNodeIsBusy(t *testing.T) {
	k := keptKeeper(t, "")
	k.wait(25 * time.Hour)
	k.shard.Env.WaitingHandshakes = func() int { return 1 }
	k.undo()
	k.expect(desired.Drifted)
	k.shard.Env.WaitingHandshakes = nil
	k.wait(time.Minute)
	k.expect(desired.Same, repairRequests)
}

func TestOperationDoesNotWaitBehindTheReadOfAProfile(t *testing.T) {
	k := keptKeeper(t, "")
	k.wait(time.Minute)
	k.answers[checkRequest] = ""
	k.register()
	delete(k.answers, checkRequest)
	k.do("read /1/0/3")
	k.advance(giveWayAfter)
	k.serve()
	k.expect(desired.Same, checkRequest, "GET 1/0/3", checkRequest)
}

func TestReportNeverWrites(t *testing.T) {
	k := newKeeper(t, "")
	k.keep(true)
	k.wait(900 * time.Hour)
	k.expect(desired.Drifted, checkRequest)
	k.send("/1/0/2=60")
	k.expect(desired.Same)
}

func TestWriteByHandExempts(t *testing.T) {
	k := keptKeeper(t, "")
	k.do("write /1/0/3 90") // the wanted value
	k.do("write /1/0/2 7")
	k.register()
	k.wait(900 * time.Hour)
	k.expect(desired.Same, "PUT 1/0/3", "PUT 1/0/2", checkRequest)
	k.periods["3"] = "1"
	k.register()
	k.expect(desired.Same, checkRequest, "PUT 1/0/3", "GET 1/0/3")
	k.do("write /1/0/2 60") // it is kept again
	k.undo()
	k.expect(desired.Drifted, "PUT 1/0/2")
}

func TestWriteFromBeforeExemptsNothing(t *testing.T) {
	k := newKeeper(t, "&Q")
	k.wait(time.Hour)
	k.do("write /1/0/2 7")
	k.keep(false)
	k.update()
	k.expect(desired.Same, "PUT 1/0/2", checkRequest, repairRequests)
}

func TestOldValueIsNoDrift(t *testing.T) {
	k := keptKeeper(t, "")
	k.wait(time.Hour)
	k.send("/1/0/2=5@-60")
	k.expect(desired.Same)
}

func TestReadsAfterRegisterAreBounded(t *testing.T) {
	k := keptKeeper(t, "")
	k.answers[checkRequest] = "5.00"
	k.register()
	k.expect(desired.Same, checkRequest, "GET 1/0/2", "GET 1/0/3")
	k.answers = map[string]string{checkRequest: "4.01", "GET 1/0/2": "4.01"}
	k.register()
	k.wait(900 * time.Hour)
	k.expect(desired.Unknown, checkRequest, "GET 1/0/2", "GET 1/0/3")
	k.answers[checkRequest] = "4.04"
	k.register()
	k.expect(desired.Unknown, checkRequest)
	k.answers[checkRequest] = ""
	k.register()
	for range 9 {
		k.advance(10 * time.Minute)
		k.update()
	}
	k.expect(desired.Unknown, checkRequest, checkRequest, checkRequest)
}

func TestRepairThatASleeperIgnoresEarnsAStrike(t *testing.T) {
	k := newKeeper(t, "&Q")
	k.answers["PUT 1/0/2"] = ""
	k.keep(false)
	k.wait(time.Hour)
	k.update()
	if got := k.e.profile().kept(); got.Repair != 0 || got.Strikes(k.now, desired.DefaultPace) != 1 {
		t.Fatalf("no strike after %q: %+v", k.log, got.Kept)
	}
	for range 4 * 24 {
		k.wait(time.Hour)
		k.update()
	}
	if writes := strings.Count(strings.Join(k.log, " "), "PUT"); writes != 3 {
		t.Errorf("%d writes: %q", writes, k.log)
	}
	k.log = nil
	k.expect(desired.GivenUp)
}

func TestRepairWhoseReadBackASleeperIgnoresEnds(t *testing.T) {
	k := newKeeper(t, "&Q")
	k.answers["GET 1/0/2"] = ""
	k.keep(false)
	for range 3 {
		if k.e.profile().kept().Repair == 0 {
			t.Fatalf("the repair has ended after %q", k.log)
		}
		k.wait(time.Hour)
		k.update()
	}
	if k.e.profile().kept().Repair != 0 {
		t.Errorf("the repair goes on after %q", k.log)
	}
}

func TestWriteThatRestartsTheDevice(t *testing.T) {
	k := newKeeper(t, "")
	k.answers["PUT 1/0/2"] = ""
	k.keep(false)
	for range 4 {
		k.advance(time.Second)
		k.register()
	}
	k.expect(desired.Drifted, checkRequest, repairRequests, checkRequest, checkRequest, checkRequest)
}

func TestDesiredStateEnds(t *testing.T) {
	for name, event := range map[string]func(*keeper) Event{
		"stopped": func(k *keeper) Event { return &StopKeeping{Reply: k.reply} },
		"moved":   func(k *keeper) Event { return &Move{Tenant: "acme", Reply: k.reply} },
		"removed": func(k *keeper) Event { return &Remove{Reply: func(_ []string, err error) { k.reply(err) }} },
	} {
		k := givenUpKeeper(t)
		k.handle(event(k))
		k.wait(time.Minute)
		if k.expect(desired.None); k.store.Count(wire.ClassDesired) != 0 || k.e.at.DesiredDue {
			t.Errorf("%s: the profile has left something", name)
		}
		if name != "moved" { // the service of alarms moves those
			k.want("alarms", "")
		}
	}
}

// profileReads counts the reads of kept profiles.
type profileReads struct {
	wire.Reader
	n int
}

func (s *profileReads) Get(shard ids.Shard, class wire.Class, key, dst []byte) ([]byte, bool, error) {
	if class == wire.ClassDesired {
		s.n++
	}
	return s.Reader.Get(shard, class, key, dst)
}

func TestProfileIsReadOnlyWhenItMatters(t *testing.T) {
	k := newKeeper(t, "")
	reads := &profileReads{Reader: k.env.State}
	k.env.State, k.e = reads, nil
	k.register()
	k.undo()
	k.do("write /1/0/2 7")
	k.keep(false)
	k.wait(time.Hour)
	if k.update(); reads.n != 0 {
		t.Errorf("%d reads for a device without a profile, and for an Update of one with it", reads.n)
	}
	if k.send("/1/0/2=60"); reads.n != 1 {
		t.Errorf("%d reads for a value", reads.n)
	}
}
