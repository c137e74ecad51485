package chaos

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strconv"
	"sync/atomic"

	"dormouse/bench/chaos/history"
)

// webhookHost can also be reached by the nodes of a lab.
const webhookHost = "127.0.0.1"

// The ways in which a webhook fails.
const (
	refusing  = "refuses connections"
	hanging   = "hangs"
	erring    = "answers 500"
	hangingUp = "accepts messages and disconnects without responding"
)

var webhookFailures = []string{refusing, hanging, erring, hangingUp}

// webhook is the target of the run's subscription. It adds each message that it takes to the
// history. Only one goroutine at a time may call fail, recover and close.
type webhook struct {
	log     *history.Log
	devices map[string]uint32 // by endpoint
	address string
	server  *http.Server
	outages int                    // so far
	outage  atomic.Pointer[outage] // nil while it is well
}

// outage is one period in which a webhook fails.
type outage struct {
	how  string
	over chan struct{}
}

// startWebhook listens on a port below those that the system gives to connections, so that it is
// still free after the webhook has refused them for a while.
func startWebhook(log *history.Log, endpoint func(int) string, devices int) (w *webhook, err error) {
	w = &webhook{log: log, devices: make(map[string]uint32, devices)}
	for i := range devices {
		w.devices[endpoint(i)] = uint32(i)
	}
	for range 100 {
		w.address = net.JoinHostPort(webhookHost, strconv.Itoa(9000+rand.N(1000)))
		err = w.listen()
		if err == nil {
			break
		}
	}
	return w, err
}

func (w *webhook) listen() error {
	listener, err := net.Listen("tcp", w.address)
	if err != nil {
		return fmt.Errorf("chaos: cannot start the webhook: %w", err)
	}
	w.server = &http.Server{Handler: w}
	go w.server.Serve(listener) // until close
	return nil
}

func (w *webhook) close() { w.server.Close() }

// fail begins an outage of the next kind.
func (w *webhook) fail() {
	how := webhookFailures[w.outages%len(webhookFailures)]
	w.outages++
	w.log.Add(history.Event{Kind: history.TargetAway, Text: how})
	w.outage.Store(&outage{how, make(chan struct{})})
	if how == refusing {
		w.close()
	}
}

// recover ends the outage.
func (w *webhook) recover() error {
	o := w.outage.Swap(nil)
	close(o.over)
	w.log.Add(history.Event{Kind: history.TargetBack})
	if o.how == refusing {
		return w.listen()
	}
	return nil
}

func (w *webhook) ServeHTTP(response http.ResponseWriter, request *http.Request) {
	body, err := io.ReadAll(io.LimitReader(request.Body, mostAnswer))
	switch o := w.outage.Load(); {
	case err != nil: // the node has died
	case o == nil:
		w.log.Add(w.parseMessage(body))
		return
	case o.how == erring:
		response.WriteHeader(http.StatusInternalServerError)
		return
	case o.how == hangingUp:
		w.log.Add(w.parseMessage(body))
	case o.how == hanging:
		select {
		case <-o.over:
		case <-request.Context().Done():
		}
	}
	panic(http.ErrAbortHandler) // closes the connection without an answer
}

// parseMessage makes an event of a CloudEvent. All but one value of a known device counts as a gap.
func (w *webhook) parseMessage(body []byte) history.Event {
	var m struct {
		ID, Type string
		Data     struct {
			Endpoint string                 `json:"lwm2mEndpoint"`
			Values   []struct{ V *float64 } `json:"senMLMessage"`
		}
	}
	err := json.Unmarshal(body, &m)
	device, known := w.devices[m.Data.Endpoint]
	if err != nil || !known || m.Type != "dormouse.values.received" || len(m.Data.Values) != 1 || m.Data.Values[0].V == nil {
		return history.Event{Kind: history.GapDelivered, Text: fmt.Sprintf("%.1000s", body)}
	}
	hash := fnv.New64a()
	hash.Write(body)
	return history.Event{Kind: history.Delivered, Device: device, Value: uint32(*m.Data.Values[0].V), Text: m.ID, ID: hash.Sum64()}
}
