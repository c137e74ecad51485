package backup

import (
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

func TestEveryClassHasANameForSalvage(t *testing.T) {
	for _, class := range wire.StateClasses {
		if _, found := kindOf(class); !found {
			t.Errorf("add the class %q to recordKinds", class)
		}
	}
}

func TestTimesOfALostRange(t *testing.T) {
	start, next := series.Bucket(1600).Start(), series.Bucket(1601).Start()
	key := func(device ids.Object, at int64) []byte { return series.Key{Device: device, Time: at}.Append(nil, 0) }
	for name, c := range map[string]struct {
		last     []byte
		class    wire.Class
		from, to int64
	}{
		"one device":      {key(1, start+9000), wire.ClassMeasurement, start + 5000, start + 9000},
		"its chunks":      {key(1, start+9000), wire.ClassChunk, start + 5000, next},
		"several devices": {key(2, start+1000), wire.ClassMeasurement, start, next},
	} {
		from, to := seriesTimes(key(1, start+5000), c.last, c.class)
		if from.UnixMilli() != c.from || to.UnixMilli() != c.to {
			t.Errorf("%s: from %v to %v", name, from, to)
		}
	}
}
