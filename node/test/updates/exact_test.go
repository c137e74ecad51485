package updates

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
)

// world.verdict holds every image that the device executed against the package.

// The tests below prove something only if the simulated device can mix images.
func TestAnjayLiteAppends(t *testing.T) {
	now, block := time.Unix(0, 0), make([]byte, 16)
	o := fota.New(&fota.Options{Dialect: fota.AnjayLite}, "1")
	write := func(num uint32, more bool) coap.Code {
		return o.WriteBlock(now, coap.Block{Num: num, More: more}, block)
	}
	got := []coap.Code{write(0, true), write(1, true), write(1, true)}
	now = now.Add(50 * time.Second)
	o.Tick(now)
	got = append(got, write(1, true), write(2, false))
	now = now.Add(50 * time.Second)
	o.Tick(now)
	got = append(got, write(2, false), o.Execute(now))
	want := []coap.Code{coap.Continue, coap.Continue, coap.ServiceUnavailable, coap.Continue, coap.ServiceUnavailable, coap.Changed, coap.Changed}
	if !slices.Equal(got, want) || o.Executed[0] != sha256.Sum256(make([]byte, 4*16)) {
		t.Errorf("it answered %v, and executed %x", got, o.Executed)
	}
}

func TestWakaamaDropsBlocks(t *testing.T) {
	now, block := time.Unix(0, 0), make([]byte, 16)
	o := fota.New(&fota.Options{Dialect: fota.Wakaama}, "1")
	write := func(num uint32, more bool) coap.Code {
		return o.WriteBlock(now, coap.Block{Num: num, More: more}, block)
	}
	got := []coap.Code{write(1, true), write(0, true), write(1, true), write(1, true), write(3, true), write(4, false), o.Execute(now)}
	want := []coap.Code{coap.RequestEntityIncomplete, coap.Continue, coap.Continue, coap.Continue, coap.Continue, coap.Changed, coap.Changed}
	if !slices.Equal(got, want) || o.Executed[0] != sha256.Sum256(make([]byte, 2*16)) {
		t.Errorf("it answered %v, and executed %x", got, o.Executed)
	}
}

// TestWalkWithCancel cancels an update at each datagram. Another one follows at once, or later.
func TestWalkWithCancel(t *testing.T) {
	suite.Integration(t)
	for _, c := range clients {
		for _, pull := range [][]string{nil, byCoAP} {
			for _, pause := range []time.Duration{0, time.Minute, time.Hour} {
				for at := 1; at < 18; at += stride(3) {
					w := withClient(t, c, fota.Options{Pull: pull})
					w.label = fmt.Sprint(c, pull, ", cancelled at datagram ", at, ", pause of ", pause)
					w.set(`"fwUpdateDeliveryMethod":"PUSH"`)
					w.update("1.5", 3000)
					w.until("it goes on", func() bool { return len(w.sent) >= at })
					if w.cancel() != nil {
						break
					}
					w.run(pause)
					w.update("2.0", 1300)
					w.ends(installed)
					w.expect(len(w.device.Firmware().Executed) == 1, "the cancelled package is not executed")
					w.expectTruth()
				}
			}
		}
	}
}

// TestTwoGaps takes the link away at each pair of datagrams of a push.
func TestTwoGaps(t *testing.T) {
	suite.Integration(t)
	for _, c := range slices.Concat(wholeClients, []client{{dialect: fota.AnjayLiteNoCache}}) {
		for _, gap := range []time.Duration{time.Second, 70 * time.Second, 270 * time.Second} {
			for first := 8; first < 18; first++ {
				for second := first + 1; second < first+12; second += stride(4) {
					w := withClient(t, c, fota.Options{})
					w.label = fmt.Sprint(c, ", gaps of ", gap, " at datagrams ", first, " and ", second)
					arrived := 0
					w.meddle = func(*datagram) {
						if w.now.Before(w.darkUntil) {
							return
						}
						if arrived++; arrived == first || arrived == second {
							w.darkUntil = w.now.Add(gap)
						}
					}
					w.update("2.0", 600+first%3*512)
					w.ends(installed)
				}
			}
		}
	}
}

func TestGapInMidPush(t *testing.T) {
	for dialect, attempts := range map[fota.Dialect]int{"": 1, fota.Zephyr: 1, fota.Anjay: 1, fota.AnjayLite: 2} {
		for _, latency := range []time.Duration{0, 50 * time.Millisecond} { // the block is lost, or its answer
			w := with(t, fota.Options{Dialect: dialect})
			w.update("2.0", 100_000)
			w.untilPercent(20)
			w.run(latency + time.Millisecond)
			began := w.now
			w.darkUntil = w.now.Add(70 * time.Second)
			w.untilState("INSTALL")
			w.expect(w.now.Sub(began) < 6*time.Minute, "it does not crawl")
			w.expect(w.status().Attempt == attempts, "it begins again only where it must, not with "+string(dialect))
			w.ends(installed)
		}
	}
}

func TestShortGapMakesADeviceForget(t *testing.T) {
	for _, after := range []time.Duration{time.Second, 3 * time.Second, 12 * time.Second} {
		for _, forgets := range []bool{false, true} {
			w := with(t, fota.Options{Dialect: fota.AnjayLite, ForgetAfter: after})
			w.label, w.forgets = fmt.Sprint("it forgets after ", after), forgets
			w.update("2.0", 100_000)
			w.untilPercent(20)
			began := w.now
			w.darkUntil = w.now.Add(after + time.Second)
			w.untilState("INSTALL")
			w.expect(w.now.Sub(began) < 3*time.Minute && w.status().Attempt == 2, "it begins again soon")
			w.ends(installed)
		}
	}
}

func TestBusyDeviceKeepsItsPlace(t *testing.T) {
	w := with(t, fota.Options{})
	var isNew bool
	seen := map[uint32]bool{0: true}
	w.meddle = func(d *datagram) { // each block is refused once
		if b, carries := d.block(); carries {
			isNew, seen[b.Num] = !seen[b.Num] && b.More, true
			if d.lost = isNew; isNew {
				busy := coap.Message{Type: coap.Acknowledgement, Code: coap.ServiceUnavailable, MessageID: d.MessageID, Token: d.Token}
				w.fromDevice([][]byte{w.encode(&busy)})
			}
		}
	}
	w.update("2.0", 5000)
	w.ends(installed)
	w.expect(w.status().Attempt == 1 && len(seen) > 5, "state 1 lets the push go on")
}

func TestDeviceAsksForSmallerBlocks(t *testing.T) {
	for like, attempts := range map[device.Like]int{"": 1, device.Zephyr: 1, device.Anjay: 1, device.Wakaama: 2} {
		w := newWorld(t, productOf(t, device.Options{Like: like, BlockSize: 128}), 1)
		w.label = string(like)
		w.update("2.0", 3000)
		w.ends(installed)
		w.expect(w.status().Attempt == attempts, "it begins again only where it must")
	}
}

func TestFailedPushIsClearedByTheNextUpdate(t *testing.T) {
	w := with(t, fota.Options{Dialect: fota.AnjayLite})
	w.meddle = func(d *datagram) {
		if d.Code == coap.Continue && w.status().Bytes > 0 {
			d.Code = coap.Forbidden
		}
	}
	w.update("1.5", 2000)
	w.ends("FAILED: The device rejected the package with 4.03.")
	w.meddle = nil
	w.run(48 * time.Hour)
	w.update("2.0", 2000)
	w.ends(installed)
	w.expectTruth()
}

func TestPushByHandBreaksOff(t *testing.T) {
	w := with(t, fota.Options{Dialect: fota.AnjayLite})
	w.op = w.submit("writeb /5/0/0 " + strings.Repeat("ab", 5000))
	w.until("blocks were taken", func() bool { return w.count("PUT 5/0/0") > 2 })
	w.must(w.cancel())
	w.run(time.Hour)
	w.update("2.0", 2000)
	w.ends(installed)
}

// However a push ends, the next one finds the device empty: by an update or by hand.
func TestPushAfterABrokenPush(t *testing.T) {
	byHand := func(w *world, version string) {
		w.image, w.checked = imageOf(version, 5000), len(w.device.Firmware().Executed)
		w.op = w.submit("writeb /5/0/0 " + hex.EncodeToString(w.image) + "\nexecute /5/0/2")
	}
	byJob := func(w *world, version string) { w.update(version, 5000) }
	pushes := map[string]func(*world, string){"by hand": byHand, "by a job": byJob}
	breaks := map[string]func(w *world){
		"cancelled": func(w *world) { w.must(w.cancel()) },
		"deleted":   func(w *world) { w.post(&endpoint.DropOperation{ID: w.op, Reply: w.must}) },
	}
	for _, c := range wholeClients {
		for first, push := range pushes {
			for how, breakOff := range breaks {
				for second, again := range pushes {
					w := withClient(t, c, fota.Options{})
					w.label = fmt.Sprint(c, ", ", first, ", ", how, ", then ", second)
					push(w, "1.5")
					w.until("blocks were taken", func() bool { return w.count("PUT 5/0/0") > 2 })
					breakOff(w)
					w.run(56 * time.Second)
					again(w, "2.0")
					w.expectRuns("2.0")
				}
			}
		}
		for name, stop := range map[string]func(w *world){
			"away":   func(w *world) { w.darkUntil = w.now.Add(58 * time.Second) },
			"killed": func(w *world) { w.kill(70 * time.Second) },
		} {
			w := withClient(t, c, fota.Options{})
			w.label = fmt.Sprint(c, ", by hand, ", name)
			w.image = imageOf("2.0", 5000)
			w.op = w.submit("writeb /5/0/0 " + hex.EncodeToString(w.image))
			w.until("blocks were taken", func() bool { return w.count("PUT 5/0/0") > 2 })
			stop(w)
			w.run(time.Hour)
			if w.operation(w.op).Status == operations.Failed {
				w.op = w.submit("writeb /5/0/0 " + hex.EncodeToString(w.image))
			}
			w.submit("execute /5/0/2")
			w.expectRuns("2.0")
		}
	}
}

// expectRuns waits for an installation, and compares the bytes.
func (w *world) expectRuns(version string) {
	w.t.Helper()
	w.run(2 * time.Hour)
	f := w.device.Firmware()
	w.expect(f.Version == version && len(f.Executed) == 1, "the device has installed one package")
	w.expect(f.Executed[0] == sha256.Sum256(w.image), "the bytes are those of the package")
}

// A block of a cancelled push arrives between the reset and the first block of the next one.
func TestStrayBlockBeforeAPush(t *testing.T) {
	w := with(t, fota.Options{Dialect: fota.AnjayLiteNoCache})
	w.update("1.5", 5000)
	var stray []byte
	w.meddle = func(d *datagram) {
		if b, carries := d.block(); carries && b.Num == 2 && stray == nil {
			stray = w.encode(&d.Message)
		}
	}
	w.until("blocks were taken", func() bool { return w.count("PUT 5/0/0") > 3 })
	w.must(w.cancel())
	w.run(time.Hour)
	w.meddle = func(d *datagram) {
		if b, carries := d.block(); carries && b.Num == 0 && stray != nil {
			w.device.Handle(w.now, stray)
			stray = nil
		}
	}
	w.update("2.0", 5000)
	w.ends(installed)
}

func TestNoResetWithoutBrokenPush(t *testing.T) {
	w := with(t, fota.Options{Dialect: fota.AnjayLite})
	for _, version := range []string{"1.5", "2.0"} {
		w.update(version, 1024)
		w.ends("SUCCESSFUL")
	}
	w.expect(w.count("PUT 5/0/0") == 4 && w.count("PUT 5/0/1") == 0, "it wrote nothing but blocks")
}

// TestRestoreInMidPush makes a backup at each datagram, and restores it when the push has gone further.
func TestRestoreInMidPush(t *testing.T) {
	suite.Integration(t)
	for _, c := range slices.Concat(wholeClients, []client{{}}) {
		for at := range 16 {
			w := withClient(t, c, fota.Options{})
			w.label = fmt.Sprint(c, ", backup at datagram ", at)
			w.update("2.0", 20000)
			w.until("it goes on", func() bool { return len(w.sent) >= at })
			backup := w.disk.Clone()
			w.untilPercent(60)
			w.kill(10 * time.Minute)
			w.disk, w.env.State = backup, backup
			j := w.job()
			j.Handle(w.now, nil, firmware.Restored{})
			w.disk.Put(0, wire.ClassFirmware, wire.EndpointKey(w.id), j.Append(nil))
			w.ends(installed)
		}
	}
}
