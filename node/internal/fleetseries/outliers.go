package fleetseries

import (
	"cmp"
	"math"
	"slices"
)

// A sensor is an outlier if, in some period, its mean is too far from the median of all sensors'
// means. The median and the median distance from it (MAD) hold even if nearly half of the sensors
// are broken.
const (
	// OutlierFactor is how many median distances are too far. For normal noise that is 5.4 standard
	// deviations.
	OutlierFactor = 8
	// agreedShare of the median is too far if most sensors agree exactly, so that the MAD is 0.
	agreedShare = 0.05
	// minCompared is how many sensors must have a value in a period.
	minCompared = 5
)

// farSensor is an outlier in the period in which it is farthest.
type farSensor struct {
	SensorID
	period       int
	mean, median float64
	distance     float64
}

// norm is what is usual in one period. Distances are halved, so that they cannot overflow.
type norm struct {
	known  bool
	median float64
	limit  float64 // a greater distance from the median is too far
}

func halfDistance(a, b float64) float64 { return math.Abs(a/2 - b/2) }

// findOutliers returns the outliers, the farthest first.
func findOutliers(profiles []Profile, periods int) (all []farSensor) {
	norms := make([]norm, periods)
	for period := range norms {
		norms[period] = normOf(profiles, period)
	}
	// While all sensors rise or fall, those that report early or late in a period differ by that.
	for i := 1; i < periods; i++ {
		if a, b := &norms[i-1], &norms[i]; a.known && b.known {
			step := halfDistance(a.median, b.median)
			a.limit, b.limit = max(a.limit, step), max(b.limit, step)
		}
	}
	for i := range profiles {
		p, farthest := &profiles[i], farSensor{}
		for period, n := range norms {
			if !n.known || !p.has(period) {
				continue
			}
			if d := halfDistance(p.Means[period], n.median); d > n.limit && d > farthest.distance {
				farthest = farSensor{p.SensorID, period, p.Means[period], n.median, d}
			}
		}
		if farthest.distance > 0 {
			all = append(all, farthest)
		}
	}
	slices.SortFunc(all, func(a, b farSensor) int { return cmp.Or(cmp.Compare(b.distance, a.distance), a.compare(b.SensorID)) })
	return all
}

func normOf(profiles []Profile, period int) norm {
	values := make([]float64, 0, len(profiles))
	for i := range profiles {
		if profiles[i].has(period) {
			values = append(values, profiles[i].Means[period])
		}
	}
	if len(values) < minCompared {
		return norm{}
	}
	n := norm{known: true, median: median(values)}
	for i, v := range values {
		values[i] = halfDistance(v, n.median)
	}
	const noise = 1e-14 // means of equal values in another order differ by less
	if n.limit = OutlierFactor * median(values); n.limit <= noise*math.Abs(n.median) {
		n.limit = agreedShare * halfDistance(n.median, 0)
	}
	return n
}

// median sorts the values, and returns their median.
func median(values []float64) float64 {
	slices.Sort(values)
	return blend(values[(len(values)-1)/2], values[len(values)/2], 0.5)
}
