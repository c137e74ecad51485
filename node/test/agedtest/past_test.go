package agedtest

import (
	"cmp"
	"slices"
	"time"

	"dormouse/actors/lifecycle"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/series"
)

const (
	day = 24 * time.Hour
	// Each device has one reading an hour, one Register a day, and the following.
	eventEvery     = 10 * day
	alarmEvery     = 40 * day
	operationEvery = 8 * day
	failedOneIn    = 100 // of the operations
)

// past defines what the devices of one shard have done.
type past struct {
	shard   ids.Shard
	devices []ids.Endpoint // sorted
	end     time.Time
	age     time.Duration
}

// noise returns a random-looking number that is not negative and depends only on its arguments.
func noise(device ids.Endpoint, n int64) int64 {
	x := (uint64(device) + uint64(n)) * 0x9e3779b97f4a7c15
	x = (x ^ x>>32) * 0xbf58476d1ce4e5b9
	return int64((x ^ x>>29) >> 1)
}

// buckets returns the first time bucket and the open one. The first is full, because buckets expire as a whole.
func (p *past) buckets() (first, open series.Bucket) {
	return series.BucketOf(p.end.Add(-p.age).UnixMilli()), series.BucketOf(p.end.UnixMilli())
}

// temperatures are the values of readings, from 18.0 to 24.3.
var temperatures = func() (all [64][]series.Number) {
	for i := range all {
		value, _ := series.Float(float64(180+i) / 10) // it is finite
		all[i] = []series.Number{value}
	}
	return all
}()

// appendReadings appends a device's readings in one bucket. Each device has its own time within the hour, which
// varies by up to a second.
func (p *past) appendReadings(points []series.Point, device ids.Endpoint, b series.Bucket) []series.Point {
	const hour, jitter = 3_600_000, 1000
	phase, end := noise(device, 0)%(hour-jitter), min(b.End(), p.end.UnixMilli())
	for start := b.Start() / hour * hour; start < end; start += hour {
		n := noise(device, start)
		if at := start + phase + n%jitter; at >= b.Start() && at < end {
			points = append(points, series.Point{Time: at, Row: series.Row{Shape: 1, Values: temperatures[int(n>>32)%len(temperatures)]}})
		}
	}
	return points
}

// times returns when a device has done something that it does at the given interval.
func (p *past) times(device ids.Endpoint, every time.Duration) (all []time.Time) {
	phase := time.Duration(noise(device, int64(every))) % every
	for at := p.end.Add(phase - p.age).Truncate(time.Millisecond); at.Before(p.end); at = at.Add(every) {
		all = append(all, at)
	}
	return all
}

func eventAt(at time.Time) *series.Event {
	return &series.Event{Report: series.Report{Type: "cover_opened", Text: "The cover was opened.", Created: at, Updated: at}}
}

func alarmAt(at time.Time) *series.Alarm {
	report := series.Report{Type: "too_hot", Text: "The temperature is too high.", Created: at, Updated: at}
	return &series.Alarm{Report: report, Severity: series.Major, Status: series.Active}
}

// registers returns the lifecycle events of all of a device's Registers.
func (p *past) registers(device ids.Endpoint) (all []lifecycle.Event) {
	for i, at := range p.times(device, day) {
		all = append(all, lifecycle.Event{Type: lifecycle.Registration, Number: uint64(i), At: at, Text: "from 192.0.2.1:56830, LwM2M 1.1, lifetime 86400 s"})
	}
	return all
}

// operations returns the shard's finished operations, oldest first.
func (p *past) operations() (all []*operations.Operation) {
	for _, device := range p.devices {
		for _, at := range p.times(device, operationEvery) {
			all = append(all, &operations.Operation{Endpoint: device, Device: device.Object(), Text: "read /3/0/9", Creator: "management/admin", Updated: at})
		}
	}
	slices.SortFunc(all, func(a, b *operations.Operation) int {
		return cmp.Or(a.Updated.Compare(b.Updated), cmp.Compare(a.Endpoint, b.Endpoint))
	})
	var last ids.Operation
	for i, op := range all {
		last = ids.NextOperation(p.shard, op.Updated, last)
		if op.ID = last; i%failedOneIn == failedOneIn/10 {
			op.Status = operations.Failed
			op.Add([]byte(`{"command":"read /3/0/9","code":"4.04"}`), "", "4.04 Not Found", false)
		} else {
			op.Status = operations.Successful
			op.Add([]byte(`{"command":"read /3/0/9","code":"2.05","values":[{"path":"/3/0/9","value":87}]}`), "/3/0/9: 87", "", true)
		}
	}
	return all
}
