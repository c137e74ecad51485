package devices

import (
	"testing"
	"time"

	"dormouse/codec/platform"
)

func TestLastValueOfEndDeviceIsNoTimestamp(t *testing.T) {
	at := func(path, dataType string, second int64) platform.LastValueJSON {
		return platform.LastValueJSON{Path: path, Type: dataType, Time: platform.Stamp(time.Unix(second, 0))}
	}
	for want, values := range map[string][]platform.LastValueJSON{
		"/3303/0/5700": {at("/3303/0/5518", "Time", 1), at("/3303/0/5601", "Float", 1), at("/3303/0/5700", "Float", 1), at("/3303/0/5701", "String", 1)},
		"/3200/0/5500": {at("/3/0/13", "Time", 3), at("/3200/0/5500", "Boolean", 2), at("/3200/0/5518", "", 3), at("/3200/0/6050", "Float", 3), at("/3303/0/5700", "Float", 1)},
		"":             {at("/3303/0/5518", "Time", 1)},
	} {
		if got, exists := newestReading(values); got.Path != want || exists != (want != "") {
			t.Errorf("got %q, want %q", got.Path, want)
		}
	}
}
