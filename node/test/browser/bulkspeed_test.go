package browser

import (
	"fmt"
	"net/http"
	"os"
	"strconv"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/config"
)

// TestBulkTimes prints how long a bulk operation for DEVICES sleeping devices takes, and its
// pages. The baseline is the time in which the devices registered. It needs no browser.
func TestBulkTimes(t *testing.T) {
	devices, err := strconv.Atoi(os.Getenv("DEVICES"))
	if err != nil {
		t.Skip("times are taken by make bulk-operation")
	}
	n := start(t, acceptUnknown, func(c *config.Config) {
		c.Cache, c.ReadAfterRegister, c.AwakeTime = config.Default().Cache, false, time.Millisecond
	})
	began := time.Now()
	n.registerMany(t, devices, nil)
	baseline := time.Since(began)
	fmt.Printf("%d devices registered in %.1f s\n", devices, baseline.Seconds())
	phase := func(name string, over func(*platform.BulkOperation) bool) {
		var b platform.BulkOperation
		for range time.Tick(200 * time.Millisecond) {
			if n.readJSON(t, platform.BulkOperationAddress(1), &b); over(&b) {
				break
			}
		}
		if b.Progress.All != int64(devices) {
			t.Errorf("%s: %+v", name, b.Progress)
		}
		fmt.Printf("%s in %.1f s, %.1f × registering\n", name, time.Since(began).Seconds(), float64(time.Since(began))/float64(baseline))
		began = time.Now()
	}
	began = time.Now()
	n.store(t, http.MethodPost, platform.BulkOperationsPath, fields{"filter": "*", "operationPrototype": fields{"c8y_Restart": fields{}}})
	phase("selected", func(b *platform.BulkOperation) bool { return !b.Details.Selecting })
	phase("created", func(b *platform.BulkOperation) bool { return b.Status == platform.BulkCompleted })
	r := reader(t, n)
	for _, page := range []string{"bulk", "bulk/1", "bulk/1?status=FAILED", "bulk/1?status=EXECUTING", "bulk/change?q=*", "settings/defaults/lwm2mRequestTimeout?count"} {
		_, median, _ := r.times(t, "/ui/"+page)
		fmt.Printf("%8.1f ms  /ui/%s\n", median, page)
	}
	began = time.Now()
	n.store(t, http.MethodDelete, platform.BulkOperationAddress(1), nil)
	phase("cancelled", func(b *platform.BulkOperation) bool { return b.Details.Finished })
}
