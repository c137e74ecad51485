package browser

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/bench/device/secure"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
)

// outage is a fleet on three nodes. Its first cell falls silent, and its locks get a wrong key.
type outage struct {
	t       *testing.T
	nodes   []*node
	meters  []*apptest.Device
	perCell int
	locks   int
}

var rightKey, wrongKey = bytes.Repeat([]byte{1}, 16), bytes.Repeat([]byte{2}, 16)

// each does something for the numbers from ≤ i < to, many at a time.
func (o *outage) each(from, to int, do func(i int) error) {
	o.t.Helper()
	var work errgroup.Group
	work.SetLimit(64)
	for i := from; i < to; i++ {
		work.Go(func() error { return do(i) })
	}
	if err := work.Wait(); err != nil {
		o.t.Fatal(err)
	}
}

// installMeter registers a meter, which reports its cell in object 4.
func (o *outage) installMeter(i int) error {
	d, err := apptest.NewDevice(o.nodes[i%3].coap, fmt.Sprint("meter-", i))
	if err != nil {
		return err
	}
	o.t.Cleanup(func() { d.Close() })
	o.meters[i] = d
	register := d.Registration(d.Name, "Q")
	register.Payload = []byte(meterObjects)
	answer, err := d.Exchange(register)
	if err != nil {
		return err
	}
	d.Location = answer.LocationPath()
	return changed(d.Send(lwm2m.Node{Path: lwm2m.NewPath(4, 0, 8), Value: lwm2m.Integer(int64(4711 + i/o.perCell))}))
}

func changed(code coap.Code, err error) error {
	if err == nil && code != coap.Changed {
		err = fmt.Errorf("a device was answered %s", code)
	}
	return err
}

func (o *outage) updateMeter(i int) error { return changed(o.meters[i].Update()) }

// connectLock makes a DTLS handshake, and registers.
func (o *outage) connectLock(ctx context.Context, i int, key []byte) error {
	name := fmt.Sprint("lock-", i)
	return o.nodes[i%3].sendOverDTLS(ctx, secure.Options{Identity: name, Key: key}, o.meters[0].Registration(name, "Q"))
}

// sendOverDTLS makes a DTLS handshake, sends a request, and waits for its response.
func (n *node) sendOverDTLS(ctx context.Context, options secure.Options, request *coap.Message) error {
	conn, err := net.Dial("udp", n.coaps.String())
	if err != nil {
		return err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	link, err := secure.Over(ctx, conn, options)
	if err != nil {
		return err
	}
	encoded, err := request.Append(nil)
	if err == nil {
		_, err = conn.Write(link.Seal(nil, encoded))
	}
	if err == nil {
		err = conn.SetReadDeadline(time.Now().Add(patience))
	}
	if err == nil {
		_, err = conn.Read(make([]byte, 1500))
	}
	return err
}

// checkIn lets the meters from one on update, and the locks connect with a key.
func (o *outage) checkIn(from int, key []byte) {
	o.t.Helper()
	o.each(from, len(o.meters), o.updateMeter)
	o.each(0, o.locks, func(i int) error {
		if bytes.Equal(key, rightKey) {
			return o.connectLock(o.t.Context(), i, key)
		}
		ctx, cancel := context.WithTimeout(o.t.Context(), 3*time.Second)
		defer cancel()
		if o.connectLock(ctx, i, key) == nil {
			return fmt.Errorf("lock %d got in with a wrong key", i)
		}
		return nil
	})
}

// TestOutage goes from the overview to a command for all silent devices, and to its result.
// A device is late two minutes after it was expected. The short form does not wait for that:
// its silent devices may be silent for one minute, and are lost then. `make outage` has
// 5000 devices, which check in four times before.
func TestOutage(t *testing.T) {
	t.Parallel()
	full := os.Getenv("OUTAGE") != ""
	o := &outage{t: t, meters: make([]*apptest.Device, 57), perCell: 12, locks: 3}
	gap, state := 10*time.Second, "lost"
	if full {
		o.meters, o.perCell, o.locks, gap, state = make([]*apptest.Device, 4970), 400, 30, 45*time.Second, "late"
	}
	o.nodes = threeNodes(t, func(c *config.Config) { c.CoAPS, c.ReadAfterRegister, c.AwakeTime = c.CoAP, false, 5*time.Second })
	a := o.nodes[0]
	for i := range o.locks {
		name := fmt.Sprint("lock-", i)
		a.store(t, http.MethodPost, platform.RegistrationsPath,
			fields{"endpointId": name, "securityMode": "PSK", "lwm2mPskId": name, "lwm2mPskKey": hex.EncodeToString(rightKey)})
	}
	o.each(0, len(o.meters), o.installMeter)
	rounds := time.NewTicker(gap)
	defer rounds.Stop()
	o.checkIn(0, rightKey)
	expected := time.Now().Add(gap)
	if full {
		for range 3 {
			expected = (<-rounds.C).Add(gap)
			o.checkIn(0, rightKey)
		}
	} else {
		for _, d := range o.meters[:o.perCell] {
			object := strings.Replace(a.page(t, d), "/ui/devices", platform.ObjectsPath, 1)
			a.store(t, http.MethodPut, object, fields{"c8y_RequiredAvailability": fields{"responseInterval": 1}})
		}
	}

	w := open(t, o.nodes[1], desktop)
	w.signIn("admin", apptest.AdminPassword)
	sentence := fmt.Sprintf("%d of %d devices need attention", o.perCell+o.locks, len(o.meters)+o.locks)
	waitFor(t, gap+4*time.Minute, func() error {
		select {
		case <-rounds.C:
			o.checkIn(o.perCell, wrongKey)
		default:
		}
		if text := w.text(); !strings.Contains(text, sentence) || !strings.Contains(text, "They fall into 2 groups.") {
			return fmt.Errorf("the overview says:\n%s", text)
		}
		return nil
	})
	t.Logf("the open overview named both groups %s after the silent cell was expected", time.Since(expected).Round(time.Second))
	w.see(state + " in one radio cell")
	w.see("Cell 4711")
	w.see("rejected: wrong key")
	w.inspect("overview-outage")

	w.press("Dismiss")
	w.press("Dismiss until tomorrow")
	w.press("Dismissed: 1")
	w.see("admin dismissed this group until tomorrow")
	w.press("Restore")
	w.until("no problem aside", `!document.querySelector("#problems .others")`)
	w.press(fmt.Sprint("Show ", o.locks, " devices"))
	w.see("lock-2")
	w.lacks("meter-")
	w.press("lock-2")
	w.see("The device was rejected")
	w.inspect("device-refused")

	w.press("Overview")
	w.press(fmt.Sprint("Show ", o.perCell, " devices"))
	w.see(fmt.Sprint(o.perCell, " devices ", state))
	w.press("Run a command")
	w.fill("Commands, one per line", "read /3/0/0")
	if full {
		w.fill("Number of devices", fmt.Sprint(o.perCell))
	}
	w.press(fmt.Sprintf("Send to %d devices", o.perCell))
	w.see(fmt.Sprintf("0 of %d devices done", o.perCell))
	waitFor(t, 3*patience, func() error {
		o.each(0, o.perCell, o.updateMeter) // the cell is back
		if text := w.text(); !strings.Contains(text, fmt.Sprintf("%d of %[1]d devices done", o.perCell)) {
			return fmt.Errorf("the bulk operation says:\n%s", text)
		}
		return nil
	})
	w.within("members", "Apodemus")
}
