package faulttest

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/bench/api"
	"dormouse/bench/server"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
)

const deviceCount = 24

// device sends numbered values to one node, and remembers what was acknowledged.
type device struct {
	name      string
	id        ids.Object
	node      int
	conn      *net.UDPConn
	messageID uint16

	last   int
	values []int
	notes  []string // the texts of its events
}

func (c *cluster) connectDevices() {
	names := map[string]bool{}
	for i := range deviceCount {
		d := &device{name: fmt.Sprint("meter-", i), node: i % len(c.nodes)}
		var err error
		d.conn, err = net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(c.nodes[d.node].CoAP()))
		check(c.t, err)
		c.t.Cleanup(func() { check(c.t, d.conn.Close()) })
		await(c.t, "Register", d.register)
		c.devices, names[d.name] = append(c.devices, d), true
	}
	objects, err := api.Find(c.t.Context(), c.nodes[0].API(), names)
	check(c.t, err)
	for _, d := range c.devices {
		d.id = objects[d.name]
		await(c.t, "the mapping is in force", func() error {
			d.values = nil
			return cmp.Or(d.send(), c.compare(c.nodes[0], d))
		})
	}
}

func (d *device) post(path string, format lwm2m.Format, payload string, query ...string) error {
	d.messageID++
	m := coap.Message{Type: coap.Confirmable, Code: coap.POST, MessageID: d.messageID, Token: fmt.Append(nil, d.messageID), Payload: []byte(payload)}
	m.AddString(coap.OptUriPath, path)
	m.AddUint(coap.OptContentFormat, uint32(format))
	for _, q := range query {
		m.AddString(coap.OptUriQuery, q)
	}
	datagram, _ := m.Append(nil) // the message is valid
	_, err := d.conn.Write(datagram)
	err = cmp.Or(err, d.conn.SetReadDeadline(time.Now().Add(2*time.Second)))
	for buffer := make([]byte, 1500); err == nil; {
		var n int
		var response coap.Message
		n, err = d.conn.Read(buffer)
		_ = coap.Parse(buffer[:n], &response) // anything else has another token
		switch {
		case response.Code == coap.GET: // an operation
			rejection := coap.Message{Type: coap.Acknowledgement, Code: coap.NotFound, MessageID: response.MessageID, Token: response.Token}
			datagram, _ = rejection.Append(nil)
			_, err = d.conn.Write(datagram)
		case !bytes.Equal(response.Token, m.Token):
		case response.Code.IsSuccess():
			return nil
		default:
			err = fmt.Errorf("the response is %v", response.Code)
		}
	}
	return fmt.Errorf("%s at %s: %w", d.name, nameOf(d.node), err)
}

func (d *device) register() error {
	return d.post("rd", lwm2m.FormatLink, "</1/0>,</3/0>,</3303/0>", "ep="+d.name, "lt=86400", "lwm2m=1.1")
}

// firstTime is old enough for values to be packed.
var firstTime = time.Now().AddDate(0, 0, -30).Unix()

// send sends two values, which therefore keep their own times. It is padded, so that a path with a small MTU drops it.
func (d *device) send() error {
	d.last += 2
	record := func(v int) string { return fmt.Sprintf(`{"n":"/3303/0/5700","v":%d,"t":%d}`, v, firstTime+int64(v)) }
	err := d.post("dp", lwm2m.FormatSenMLJSON, fmt.Sprintf("[%s,%s%850s]", record(d.last-1), record(d.last), ""))
	if err == nil {
		d.values = append(d.values, d.last-1, d.last)
	}
	return err
}

// eachDevice calls f for all devices at once, and returns one of the errors.
func (c *cluster) eachDevice(f func(*device) error) error {
	var all errgroup.Group
	for _, d := range c.devices {
		all.Go(func() error { return f(d) })
	}
	return all.Wait()
}

// addNote stores an event whose text does not compress.
func (c *cluster) addNote(r *rand.Rand, d *device, length int) string {
	text := make([]byte, length)
	for i := range text {
		text[i] = 'a' + byte(r.IntN(26))
	}
	event := fmt.Sprintf(`{"source":{"id":"%v"},"type":"note","text":"Note","time":%q,"note":%q}`, d.id, time.Now().Format(time.RFC3339Nano), text)
	await(c.t, "an event is stored", func() error {
		_, err := c.call(c.nodes[d.node], http.MethodPost, "/event/events", event)
		return err
	})
	d.notes = append(d.notes, string(text))
	return string(text)
}

var errLost = errors.New("a query has succeeded without acknowledged data")

// compare returns errLost if a node lacks or changes any of a device's data.
func (c *cluster) compare(n *server.Process, d *device) error {
	type page struct {
		Measurements []struct {
			Time        time.Time
			Temperature struct{ T struct{ Value int } } `json:"c8y_Temperature"`
		}
	}
	query := "?pageSize=2000&dateFrom=1970-01-01&source=" + d.id.String()
	p, err := get[page](c, n, "/measurement/measurements"+query)
	if err != nil {
		return err
	}
	stored := map[int]int{}
	for _, m := range p.Measurements {
		stored[int(m.Time.Unix()-firstTime)] = m.Temperature.T.Value
	}
	for _, value := range d.values {
		if stored[value] != value {
			return fmt.Errorf("%w: value %d of %s", errLost, value, d.name)
		}
	}
	if len(d.notes) == 0 {
		return nil
	}
	events, err := c.call(n, http.MethodGet, "/event/events"+query+"&type=note", "")
	for i, note := range d.notes {
		if err == nil && !bytes.Contains(events, []byte(note)) {
			return fmt.Errorf("%w: event %d of %s", errLost, i, d.name)
		}
	}
	return err
}

// query fails the test if a query gives a wrong result. It returns an error if one gives none.
func (c *cluster) query(n *server.Process) (failure error) {
	c.t.Helper()
	for _, d := range c.devices {
		err := c.compare(n, d)
		if errors.Is(err, errLost) {
			c.t.Fatal(err)
		}
		failure = cmp.Or(failure, err)
	}
	return failure
}

func (c *cluster) verifyValues(n *server.Process) {
	c.t.Helper()
	await(c.t, "all values are read", func() error { return c.query(n) })
}
