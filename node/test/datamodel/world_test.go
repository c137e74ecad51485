package datamodel

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"

	"dormouse/node/app/apptest"
)

const (
	agentPath     = "/service/lwm2m-agent"
	inventoryPath = "/inventory/managedObjects"
	rulesPath     = "/retention/retentions"
)

// world is a node, its devices, and the model that the node must agree with.
type world struct {
	*model
	node    node
	api     *apptest.API
	devices map[*object]*device

	rand     *rand.Rand // of the current step
	start    int64      // times of devices and posts lie before it
	serial   int        // makes numbers and names unique
	seen     []*record  // records that were asked for, also deleted ones
	labels   []string   // each ID of an object, followed by its label
	scenario []string   // what was done so far
}

// mismatch is the panic that ends a run when the node differs from the model.
type mismatch string

func (w *world) failf(format string, args ...any) { panic(mismatch(fmt.Sprintf(format, args...))) }

// catch returns the mismatch that ends f, or nil.
func catch(f func()) (err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case mismatch:
			err = errors.New(string(p))
		default:
			panic(p)
		}
	}()
	f()
	return nil
}

func (w *world) check(err error) {
	if err != nil {
		w.failf("%v", err)
	}
}

// logf adds a line to the scenario.
func (w *world) logf(format string, args ...any) {
	w.scenario = append(w.scenario, fmt.Sprintf(format, args...))
}

func pick[T any](w *world, choices ...T) T { return choices[w.rand.IntN(len(choices))] }

func (w *world) oneIn(n int) bool { return w.rand.IntN(n) == 0 }

// nextNumber returns a number that no other value has. Sums of such numbers are exact.
func (w *world) nextNumber() float64 {
	w.serial++
	return float64(w.serial) / 4
}

// pastTime returns one of a few times, so that many are equal. They are minutes old, or lie in
// buckets of the store that are closed, and none is near the age of a retention rule.
func (w *world) pastTime() int64 {
	return w.start - pick(w, 2*hour, 2*hour, 2*hour, 5*day, 20*day, 20*day, 45*day, 100*day, 500*day) - w.rand.Int64N(3)*minute
}

// request calls the API for a tenant. A body that is no string is encoded as JSON.
func (w *world) request(t *tenant, method, path string, body any, header ...string) (apptest.Reply, error) {
	text, isText := body.(string)
	if !isText && body != nil {
		text = toJSON(body)
	}
	return w.api.Do(method, path, text, append([]string{"X-Dormouse-Tenant", t.name, "Accept", "application/json", "Dormouse-Confirm", "expire-data,discard-payloads"}, header...)...)
}

// expect makes a request whose answer must have one of some statuses.
func (w *world) expect(t *tenant, method, path string, body any, statuses ...int) apptest.Reply {
	reply, err := w.request(t, method, path, body)
	w.check(err)
	for _, status := range statuses {
		if reply.Status == status {
			return reply
		}
	}
	w.failf("%s: %s %s: status %d, want %v: %.300s", t.name, method, path, reply.Status, statuses, reply.Body)
	return reply
}

// call makes a request that must succeed.
func (w *world) call(t *tenant, method, path string, body any) apptest.Reply {
	return w.expect(t, method, path, body, http.StatusOK, http.StatusCreated, http.StatusNoContent)
}

func decode[T any](w *world, data []byte) (v T) {
	if err := json.Unmarshal(data, &v); err != nil {
		w.failf("decoding %.300s: %v", data, err)
	}
	return v
}

// fields is a JSON object of a request.
type fields = map[string]any

// create posts something and returns its ID.
func (w *world) create(t *tenant, path string, body fields) string {
	return decode[struct{ ID string }](w, w.call(t, http.MethodPost, path, body).Body).ID
}

// runCommand runs an operation of a device to its end, and returns whether it succeeded.
func (w *world) runCommand(t *tenant, deviceID, text string) bool {
	const operations = "/devicecontrol/operations"
	id := w.create(t, operations, fields{"deviceId": deviceID, "c8y_Command": fields{"text": text}})
	var status string
	w.check(apptest.Eventually(func() error {
		status = decode[struct{ Status string }](w, w.call(t, http.MethodGet, operations+"/"+id, nil).Body).Status
		if status != "SUCCESSFUL" && status != "FAILED" {
			return fmt.Errorf("the operation %q is %s", text, status)
		}
		return nil
	}))
	return status == "SUCCESSFUL"
}

const timeLayout = "2006-01-02T15:04:05.000Z"

func formatTime(ms int64) string { return time.UnixMilli(ms).UTC().Format(timeLayout) }

func (w *world) parseTime(text string) int64 {
	t, err := time.Parse(time.RFC3339, text)
	w.check(err)
	return t.UnixMilli()
}

// showTime writes a time relative to the start of the run, such as -20d2m0s.
func (w *world) showTime(ms int64) string {
	if age := w.start - ms; age >= day {
		return fmt.Sprintf("-%dd%v", age/day, time.Duration(age%day)*time.Millisecond)
	}
	return (time.Duration(ms-w.start) * time.Millisecond).String()
}

// showRecord describes a record in one line.
func (w *world) showRecord(r *record) string {
	words := []string{strings.TrimSuffix(r.kind.name, "s"), r.typ, "of", r.source, "at", w.showTime(r.time.min)}
	if r.time.max != r.time.min {
		words = append(words, "to", w.showTime(r.time.max))
	}
	if r.deviceTime != 0 {
		words = append(words, "deviceTime", w.showTime(r.deviceTime))
	}
	for _, x := range r.readings {
		words = append(words, fmt.Sprintf("%s=%v%s", x.series, x.value, x.unit))
	}
	if r.text != "" && r.text != r.typ {
		words = append(words, fmt.Sprintf("%q", r.text))
	}
	if words = append(words, r.note, r.severity, r.status); r.kind == alarms {
		words = append(words, fmt.Sprint("count ", r.count.min))
	}
	if r.count.max != r.count.min {
		words = append(words, fmt.Sprint("to ", r.count.max))
	}
	if r.id != "" {
		words = append(words, "("+r.id+")")
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

// withLabels replaces the IDs of objects in a text with their labels.
func (w *world) withLabels(text string) string {
	return strings.NewReplacer(w.labels...).Replace(text)
}
