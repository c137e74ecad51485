package speed

import (
	"context"
	"math/rand/v2"
	"time"

	"dormouse/bench/api"
	"dormouse/codec/lwm2m"
)

// station lists the sensors of the environmental station that sends EightSeries.
var station = []struct {
	object     uint16
	name, unit string
	typical    int // in hundredths of the unit
}{
	{3301, "Illuminance", "lx", 45000},
	{3303, "Temperature", "C", 2100},
	{3304, "Humidity", "%RH", 5500},
	{3315, "Pressure", "hPa", 101300},
	{3316, "Voltage", "V", 360},
	{3317, "Current", "mA", 1200},
	{3324, "Loudness", "dB", 4800},
	{3325, "Concentration", "ppm", 62000},
}

const (
	uploadReadings = 96
	// uploadInterval is short enough for all rounds to lie in the last day. The readings are then neither in the
	// future nor in a closed time bucket, like those of a meter that uploads once a day.
	uploadInterval = 15 * time.Second
)

func (f *fleet) mapStation(ctx context.Context) error {
	for _, s := range station {
		if err := api.MapSensor(ctx, f.base(), s.object, s.name, s.unit); err != nil {
			return err
		}
	}
	return nil
}

// valueNear returns a value with two decimal places that differs by at most 1 from the given one.
func valueNear(random *rand.Rand, hundredths int) lwm2m.Value {
	return lwm2m.Float(float64(hundredths-100+random.IntN(201)) / 100)
}

// stationValues returns the load.Options.Values of EightSeries.
func stationValues() func(device int) []lwm2m.Node {
	random := rand.New(rand.NewPCG(1, 1))
	nodes := make([]lwm2m.Node, len(station))
	return func(int) []lwm2m.Node {
		for i, s := range station {
			nodes[i] = lwm2m.Node{Path: lwm2m.NewPath(s.object, 0, 5700), Value: valueNear(random, s.typical)}
		}
		return nodes
	}
}

// uploadValues returns the load.Options.Values of Upload. Each round continues where the previous one ended.
func (f *fleet) uploadValues() func(device int) []lwm2m.Node {
	random := rand.New(rand.NewPCG(1, 1))
	nodes := make([]lwm2m.Node, uploadReadings)
	first := time.Now().Add(-time.Duration(f.options.Rounds) * uploadReadings * uploadInterval).Truncate(time.Second)
	return func(int) []lwm2m.Node {
		for i := range nodes {
			at := first.Add(time.Duration(f.values/f.size+i) * uploadInterval)
			nodes[i] = lwm2m.Node{Path: sensor, Value: valueNear(random, 2100), At: lwm2m.Stamp(at.UnixNano())}
		}
		return nodes
	}
}
