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
	// minCompared is how many sensors it takes for a median.
	minCompared = 5
	// steadySample is how many sensors it takes for a MAD that is seldom too small by chance.
	steadySample = 30
	// distancePerNoise turns Profile.Noise into the median distance of single values, halved. For
	// normal noise the first is 0.489 standard deviations, and the second 0.337.
	distancePerNoise = 0.69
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
	limit  float64 // a greater distance from the median is too far for a mean without noise
	step   float64 // a smaller distance may come from a change of all sensors
}

func halfDistance(a, b float64) float64 { return math.Abs(a/2 - b/2) }

// findOutliers returns the outliers, the farthest first, and how many sensors it could compare.
func findOutliers(profiles []Profile, periods int) (all []farSensor, compared int) {
	norms := make([]norm, periods)
	for period := range norms {
		norms[period] = normOf(profiles, period, periods)
	}
	// While all sensors rise or fall, those that report early or late in a period differ by that.
	for i := 1; i < periods; i++ {
		if a, b := &norms[i-1], &norms[i]; a.known && b.known {
			b.step = halfDistance(a.median, b.median)
			a.step = max(a.step, b.step)
		}
	}
	noiseLimit := OutlierFactor * distancePerNoise * typicalNoise(profiles)
	for i := range profiles {
		p, farthest, wasCompared := &profiles[i], farSensor{}, false
		for period, n := range norms {
			if !n.known || !p.has(period) {
				continue
			}
			wasCompared = true
			// The mean of few values scatters more than that of many.
			limit := max(n.step, math.Hypot(n.limit, noiseLimit/math.Sqrt(float64(p.Counts[period]))))
			if d := halfDistance(p.Means[period], n.median); d > limit && d > farthest.distance {
				farthest = farSensor{p.SensorID, period, p.Means[period], n.median, d}
			}
		}
		if wasCompared {
			compared++
		}
		if farthest.distance > 0 {
			all = append(all, farthest)
		}
	}
	slices.SortFunc(all, func(a, b farSensor) int { return cmp.Or(cmp.Compare(b.distance, a.distance), a.compare(b.SensorID)) })
	return all, compared
}

// typicalNoise returns the median noise of the sensors that have enough values to tell. It returns
// 0 if these are so few that a broken one could decide.
func typicalNoise(profiles []Profile) float64 {
	var noises []float64
	for i := range profiles {
		var values int64
		for _, n := range profiles[i].Counts {
			values += n
		}
		if values >= valuesForNoise {
			noises = append(noises, profiles[i].Noise)
		}
	}
	if len(noises) < minCompared {
		return 0
	}
	return median(noises)
}

// normOf returns the norm of a period. If few sensors report in it, others count with their means
// of the nearest periods: for the limit, and below minCompared also for the median.
func normOf(profiles []Profile, period, periods int) norm {
	var means []float64
	taken := make([]bool, len(profiles))
	addPeriod := func(period int) {
		for i := range profiles {
			if !taken[i] && profiles[i].has(period) {
				taken[i], means = true, append(means, profiles[i].Means[period])
			}
		}
	}
	addPeriod(period)
	own := normOfMeans(means)
	if len(means) == 0 || len(means) >= steadySample {
		return own
	}
	for away := 1; away < periods && len(means) < steadySample; away++ {
		addPeriod(period - away)
		addPeriod(period + away)
	}
	wide := normOfMeans(means)
	if own.known {
		wide.median, wide.limit = own.median, max(own.limit, wide.limit)
	}
	return wide
}

func normOfMeans(means []float64) norm {
	if len(means) < minCompared {
		return norm{}
	}
	n := norm{known: true, median: median(means)}
	distances := make([]float64, len(means))
	for i, mean := range means {
		distances[i] = halfDistance(mean, n.median)
	}
	const rounding = 1e-14 // means of equal values in another order differ by less
	if n.limit = OutlierFactor * median(distances); n.limit <= rounding*math.Abs(n.median) {
		n.limit = agreedShare * halfDistance(n.median, 0)
	}
	return n
}

// median sorts the values, and returns their median.
func median(values []float64) float64 {
	slices.Sort(values)
	return blend(values[(len(values)-1)/2], values[len(values)/2], 0.5)
}
