package nightlytest

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/util/timing"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/schedules"
)

var (
	devices    = flag.Int("devices", 100_000, "the size of the fleet")
	nights     = flag.Int("nights", 365, "the number of runs")
	fullNights = flag.Int("full-nights", 35, "the number of runs that select the whole fleet")
)

const (
	sockets     = 64 // which the devices share
	awakeTime   = time.Second
	stepTimeout = 15 * time.Minute
)

type fleet struct {
	*testing.B
	api       *apptest.API
	clients   [sockets]*apptest.Client
	locations []string
}

func (f *fleet) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func startFleet(b *testing.B) *fleet {
	c := config.Default()
	c.Data, c.HTTP, c.CoAP = b.TempDir(), "127.0.0.1:0", []string{"127.0.0.1:0"}
	c.CoAPS, c.BootstrapCoAP, c.BootstrapCoAPS = nil, nil, nil
	c.AdminPassword, c.AcceptUnknown, c.AwakeTime = apptest.AdminPassword, true, awakeTime
	c.ReadAfterRegister, c.ExclusiveAddresses = false, false
	f := &fleet{B: b, locations: make([]string, *devices)}
	node, err := app.New(c, app.Options{PasswordCost: apptest.PasswordCost})
	f.check(err)
	f.check(node.Start())
	b.Cleanup(func() { f.check(node.Stop()) })
	f.api = apptest.NewAPI(node.HTTP().String())
	for i := range f.clients {
		f.clients[i], err = apptest.Dial(node.CoAP()[0], func(*coap.Message) exchange.Answer {
			return exchange.Answer{Code: coap.Content, Format: lwm2m.FormatText, Payload: []byte("87")}
		})
		f.check(err)
		b.Cleanup(func() { f.check(f.clients[i].Close()) })
	}
	f.forEach(*devices, func(c *apptest.Client, i int) error {
		m := c.New(coap.Confirmable, coap.POST, "rd", fmt.Sprintf("ep=meter-%06d", i), "lwm2m=1.1", "lt=2592000")
		m.Payload = []byte(apptest.Objects)
		response, err := c.Exchange(m)
		if err == nil {
			f.locations[i] = response.LocationPath()
		}
		return err
	})
	return f
}

// forEach calls do for each of the first n devices, with the socket of that device.
func (f *fleet) forEach(n int, do func(c *apptest.Client, device int) error) {
	var running errgroup.Group
	for first, c := range f.clients {
		running.Go(func() (err error) {
			for i := first; i < n && err == nil; i += sockets {
				err = do(c, i)
			}
			return err
		})
	}
	f.check(running.Wait())
}

func (f *fleet) call(status int, method, path, body string, into any) {
	f.Helper()
	reply, err := f.api.Expect(status, method, path, body)
	f.check(err)
	if into != nil {
		f.check(json.Unmarshal(reply.Body, into))
	}
}

func (f *fleet) await(id int64, isDone func(*platform.BulkOperation) bool) {
	f.Helper()
	for deadline := time.Now().Add(stepTimeout); timing.Sleep(f.Context(), 200*time.Millisecond); {
		var b platform.BulkOperation
		f.call(http.StatusOK, http.MethodGet, platform.BulkOperationAddress(id), "", &b)
		if isDone(&b) {
			return
		}
		if time.Now().After(deadline) {
			f.Fatalf("the run has not completed: %+v, %+v", b.Progress, b.Details)
		}
	}
}

// night starts a run, and wakes the given number of devices once all of its operations are queued.
func (f *fleet) night(waking int) {
	timing.Sleep(f.Context(), min(time.Duration(waking), 2)*awakeTime) // the devices fall asleep
	var run schedules.Run
	f.call(http.StatusCreated, http.MethodPost, schedules.RunsAddress("battery"), "", &run)
	f.await(run.BulkOperation, func(b *platform.BulkOperation) bool { return !b.Details.Selecting && b.Details.Planned == 0 })
	f.forEach(waking, func(c *apptest.Client, i int) error {
		_, err := c.Exchange(c.New(coap.Confirmable, coap.POST, f.locations[i]))
		return err
	})
	f.await(run.BulkOperation, func(b *platform.BulkOperation) bool { return b.Progress.Successful >= int64(waking) })
}

func (f *fleet) timeLists(when string) {
	for _, path := range []string{
		"/devicecontrol/operations?pageSize=50", "/devicecontrol/operations?pageSize=50&revert=true",
		"/devicecontrol/operations?pageSize=50&status=PENDING", "/devicecontrol/operations?pageSize=50&status=FAILED",
		platform.BulkOperationsPath + "?pageSize=50", "/service/lwm2m-agent/devices?pageSize=50",
		schedules.Path, schedules.RunsAddress("battery"),
	} {
		fastest := time.Hour
		for range 5 {
			began := time.Now()
			f.call(http.StatusOK, http.MethodGet, path, "", nil)
			fastest = min(fastest, time.Since(began))
		}
		fmt.Printf("%s: %8.1f ms  %s\n", when, fastest.Seconds()*1000, path)
	}
}

func BenchmarkNightly(b *testing.B) {
	f := startFleet(b)
	f.call(http.StatusCreated, http.MethodPost, schedules.Path,
		`{"name":"battery","command":"read /3/0/9","filter":"endpoint:meter-000000","cron":"30 2 29 2 *","paused":true}`, nil)
	for range *nights - *fullNights {
		f.night(0)
	}
	f.call(http.StatusOK, http.MethodPut, schedules.Address("battery"), `{"filter":"*"}`, nil)
	for night := 1; night <= *fullNights; night++ {
		began := time.Now()
		f.night(*devices * 9 / 10)
		fmt.Printf("full run %d: %.1f s\n", night, time.Since(began).Seconds())
		if night == 1 || night == campaigns.KeptRuns || night == *fullNights {
			f.timeLists(fmt.Sprint("after full run ", night))
		}
	}
}
