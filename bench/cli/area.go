package cli

import (
	"errors"
	"math"
	"strconv"

	"dormouse/bench/device/objects"
	"dormouse/internal/util/cmdtree"
)

// maxSpeed bounds --speed, in km/h.
const maxSpeed = 100_000

func defineArea(flags *cmdtree.FlagSet, a *objects.Area) {
	flags.Func("around", "area in which the devices are located, as latitude,longitude,radius in km, "+
		"such as 54.32,10.13,20 (default: in Düsseldorf)", func(s string) error {
		wrong := errors.New("must be a latitude, a longitude and a radius of up to 20000 km, such as 54.32,10.13,20")
		parts := split(s)
		if len(parts) != 3 {
			return wrong
		}
		for i, to := range []*float64{&a.Lat, &a.Lng, &a.Radius} {
			n, err := strconv.ParseFloat(parts[i], 64)
			if inRange := math.Abs(n) <= []float64{90, 180, 20_000}[i]; err != nil || !inRange || i == 2 && n < 0 {
				return wrong
			}
			*to = n
		}
		return nil
	})
	flags.Float64Var(&a.Speed, "speed", 0, "speed in km/h at which the devices move within the area of --around; "+
		"add --send /6/0 to report their positions as a track")
}
