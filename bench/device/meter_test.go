package device

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/bench/device/objects"
	"dormouse/codec/coap"
)

func TestMeter(t *testing.T) {
	began := objects.MeterMidnight(epoch.Unix()) - 4*objects.MeterDay
	day := func(n int64) int64 { return began + n*objects.MeterDay }
	for _, path := range []string{"10262/0/2", "10266/1/6029"} {
		w := meet(t, Options{Meter: Meter{Days: 4, Misses: []uint16{2}, Leaks: 1}})
		house := objects.Household{Seed: 1, LeaksFrom: day(1)}
		// expect takes the days after which, and up to which, each upload has readings.
		expect := func(within time.Duration, uploads ...[2]int64) {
			t.Helper()
			if w.run(within); len(w.notified) != len(uploads) {
				t.Fatalf("%s: %d uploads, want %v", path, len(w.notified), uploads)
			}
			for i, days := range uploads {
				m := w.notified[i].message
				if m.Type != coap.Confirmable || !strings.Contains(string(m.Payload), house.Payload(day(days[0]), day(days[1])).Text()) {
					t.Errorf("%s: %v %x, want the days %v", path, m.Type, m.Payload, days)
				}
			}
			w.notified = nil
		}
		expect(time.Minute)
		w.observe(plain(coap.GET, path))
		expect(time.Hour, [2]int64{0, 1}, [2]int64{2, 3}, [2]int64{3, 4})
		for range 2 {
			w.write("10266/1/6005", fmt.Sprint(day(1)))
			expect(time.Minute, [2]int64{1, 4})
		}
		expect(24*time.Hour, [2]int64{4, 5})
	}
}
