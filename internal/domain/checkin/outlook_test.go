package checkin

import (
	"testing"
	"time"
)

// In the pictures an hour is # where the device came, ! where it was missed, and o where it
// is to come. The present hour is the last one before the bar.
func TestOutlook(t *testing.T) {
	const h = time.Hour
	steps := func(every, from, to time.Duration) (ago []time.Duration) {
		for ; from >= to; from -= every {
			ago = append(ago, from)
		}
		return ago
	}
	for _, c := range []struct {
		name     string
		lifetime time.Duration
		ago      []time.Duration
		want     string
	}{
		{"never seen", h, nil, "............|............"},
		{"seen once: by its lifetime", 6 * h, []time.Duration{h}, "..........#.|....o.....o."},
		{"every 4 h", 48 * h, steps(4*h, 21*h, h), "..#...#...#.|..o...o...o."},
		{"late", 48 * h, steps(4*h, 21*h, 9*h), "..#...!...!.|............"},
		{"lost", 5 * h, steps(4*h, 21*h, 9*h), "..#...!...!.|............"},
		{"lost long ago", 5 * h, steps(4*h, 60*h, 40*h), "............|............"},
		{"one check-in left out", 48 * h, append(steps(4*h, 21*h, 9*h), h), "..#...!...#.|..o...o...o."},
		{"an outage that is over", 48 * h, append(steps(h/4, 9*h, 6*h), steps(h/4, 2*h, 0)...), "..####!!!###|oooooooooooo"},
		{"every 90 min misses nothing", 48 * h, steps(3*h/2, 12*h, 0), "#.##.##.##.#|o.oo.oo.oo.o"},
		{"never silent", 48 * h, steps(time.Minute, 4*h, 0), ".......#####|oooooooooooo"},
	} {
		for hour := range 16 { // each place of the present in a HourSet
			now := time.Date(2027, 1, 15, hour, 10, 0, 0, time.UTC)
			f := Facts{Lifetime: c.lifetime, Silence: c.lifetime, Window: 93 * time.Second}
			for _, ago := range c.ago {
				f.Beats.Heard(f.Last, now.Add(-ago), f.Window, f.Silence)
				f.Last = now.Add(-ago)
			}
			v := At(&f, now)
			if got := picture(f.Outlook(&v, now), now); got != c.want {
				t.Errorf("%s, at %d:10:\n got %s\nwant %s", c.name, hour, got, c.want)
				break
			}
		}
	}
}

func picture(o Outlook, now time.Time) (s string) {
	for i := 1 - OutlookHours; i <= OutlookHours; i++ {
		switch bit := HourSet(1) << HourBit(now.Add(time.Duration(i)*time.Hour)); {
		case i <= 0 && o.Missed&bit != 0:
			s += "!"
		case i <= 0 && o.Came&bit != 0:
			s += "#"
		case i > 0 && o.ToCome&bit != 0:
			s += "o"
		default:
			s += "."
		}
	}
	return s[:OutlookHours] + "|" + s[OutlookHours:]
}
