package updates

import (
	"strings"
	"testing"
	"time"

	"dormouse/actors/operations"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
)

// refuse changes the answers to a request, and to those for its parts. With registers, the device has to register anew
// after each Update.
func (w *world) refuse(request string, code coap.Code, registers bool) {
	var token string
	w.meddle = func(d *datagram) {
		switch {
		case d.is(request), d.down && d.Code == coap.GET && strings.HasPrefix("GET "+d.Path(), request+"/"):
			token = string(d.Token)
		case !d.down && d.Code.IsResponse() && string(d.Token) == token:
			d.Code, d.Options, d.Payload = code, nil, nil
		case d.down && d.Code == coap.Changed && registers:
			d.Code = coap.NotFound
		}
	}
}

func TestRefusedPollsAreRare(t *testing.T) {
	for _, registers := range []bool{false, true} {
		w := newWorld(t, productOf(t, device.Options{Lifetime: 180, Firmware: fota.Options{InstallTime: 20 * time.Second}}), 1)
		w.update("2.0", 2000)
		w.until("Execute", func() bool { return w.count("POST 5/0/2") > 0 })
		w.refuse("GET 5/0", coap.InternalServerError, registers)
		for hour := range 3 {
			w.sent = nil
			w.run(time.Hour)
			if n := w.count("GET 5/0"); n == 0 || n > 5 {
				w.fatalf("it registers: %v; %d reads of /5/0 in hour %d", registers, n, hour)
			}
		}
		w.meddle = nil
		w.run(2 * time.Hour)
		w.ends(installed)
	}
}

// restartsAt cuts the power whenever a request comes.
func (w *world) restartsAt(request string) {
	var last uint16
	w.meddle = func(d *datagram) {
		if d.lost = d.is(request); d.lost && d.MessageID != last { // a retransmission meets the device while it starts
			last = d.MessageID
			w.after(200*time.Millisecond, func() { w.device.PowerCut(w.now) })
		}
	}
}

func TestReadThatRestartsTheDeviceIsGivenUp(t *testing.T) {
	for _, path := range []string{"3/0/3", "5/0"} {
		w := with(t, fota.Options{})
		w.run(time.Minute)
		w.restartsAt("GET " + path)
		w.update("2.0", 2000)
		w.run(time.Hour)
		w.ends("FAILED: The server could not read /" + path + " from the device: the device registered again instead of responding.")
		if n := w.count("GET " + path); n > 42 { // 21, and their retransmissions
			w.fatalf("%d reads of %s", n, path)
		}
	}
}

func TestReadThatRestartsTheNewFirmwareIsRare(t *testing.T) {
	w := with(t, fota.Options{InstallTime: 20 * time.Second})
	w.update("2.0", 2000)
	w.until("Execute", func() bool { return w.count("POST 5/0/2") > 0 })
	w.restartsAt("GET 5/0")
	w.sent = nil
	w.run(3 * time.Hour)
	if n := w.count("GET 5/0"); n > 50 {
		w.fatalf("%d reads of /5/0 in three hours", n)
	}
}

// Its observations alone could fill each wake-up of a sleeper that always registers anew.
func TestInstallationComesBeforeObservations(t *testing.T) {
	w := with(t, fota.Options{})
	w.run(time.Second)
	w.submit("observe /3/0/9")
	w.update("2.0", 2000)
	w.until("Execute", func() bool { return w.count("POST 5/0/2") > 0 })
	w.meddle = func(d *datagram) { d.lost = d.down && d.Code.IsRequest() }
	w.run(time.Minute) // it has restarted, and has heard nothing
	w.meddle, w.sent = nil, nil
	w.device.PowerCut(w.now)
	w.until("it is observed again", func() bool { return w.count("GET 3/0/9") > 0 })
	w.expect(w.status().State == "PROBATION", "the result was read first: "+w.status().State)
}

func TestLostExecuteComesBeforeObservations(t *testing.T) {
	w := with(t, fota.Options{})
	w.meddle = func(d *datagram) { d.lost = d.is("POST 5/0/2") }
	w.update("2.0", 2000)
	w.until("Execute", func() bool { return w.count("POST 5/0/2") > 0 })
	w.meddle, w.sent = nil, nil
	w.device.PowerCut(w.now)
	w.until("its state is read", func() bool { return w.count("GET 5/0") > 0 })
	w.expect(w.count("GET 5/0/3") == 0, "no observation came first")
}

func TestObserveThatRestartsTheDeviceDoesNotHoldTheUpdate(t *testing.T) {
	w := with(t, fota.Options{})
	w.restartsAt("GET 5/0/3")
	w.update("2.0", 2000)
	w.run(time.Hour)
	if n := w.count("GET 5/0/3"); n > 6 || w.operation(w.op).Status < operations.Successful {
		w.fatalf("%d requests to observe the state, and %s", n, w.verdict())
	}
}

func TestMissingVersionIsNotPolled(t *testing.T) {
	w := with(t, fota.Options{})
	w.refuse("GET 3/0/3", coap.NotFound, false)
	refuse := w.meddle
	w.meddle = func(d *datagram) {
		if refuse(d); d.is("POST 5/0/2") {
			d.Options[len(d.Options)-1].Value = []byte("9") // the device does not install
		} else if !d.down && d.Code.Class() == 4 && w.sent[len(w.sent)-2].is("POST 5/0/9") {
			d.Code = coap.Changed
		}
	}
	w.update("2.0", 2000)
	w.run(time.Hour)
	if versions, polls := w.count("GET 3/0/3"), w.count("GET 5/0"); versions > 5 || polls < 10 {
		w.fatalf("%d reads of the version, %d of /5/0", versions, polls)
	}
}
