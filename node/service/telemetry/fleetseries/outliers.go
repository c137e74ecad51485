package fleetseries

import (
	"cmp"
	"math"
	"slices"
)

// A sensor is an outlier if, in some period, its mean is too far from the median of all sensors' means.
// Distances are measured in median absolute deviations (MAD). The median and the MAD stay reliable even
// if nearly half of the sensors are faulty.
const (
	// OutlierFactor is the distance from the median, in median absolute deviations, beyond which a
	// sensor is an outlier. For normally distributed noise, that is 5.4 standard deviations.
	OutlierFactor = 8
	// zeroDeviationThreshold is the fallback threshold for outliers, as a fraction of the median. It applies when most
	// sensors report exactly the same value, because the usual threshold is a multiple of the median absolute
	// deviation, which is then 0.
	zeroDeviationThreshold = 0.05
	// minCompared is the minimum number of sensors from which a median is computed.
	minCompared = 5
	// minReliableSample is the number of sensors that is needed for a reliable median absolute deviation. With
	// fewer sensors, the deviation is more often too small by chance.
	minReliableSample = 30
	// distancePerNoise converts a sensor's Profile.Noise to the scale that outlier detection uses, which is
	// half the median absolute deviation (MAD) of single values. For normally distributed noise,
	// Profile.Noise is 0.489 standard deviations and half the MAD is 0.337, so the factor is 0.337/0.489.
	distancePerNoise = 0.69
)

// farSensor describes an outlier: a sensor, and the time period in which its mean is farthest from the median
// of all sensors.
type farSensor struct {
	SensorID
	period       int
	mean, median float64
	distance     float64
}

// norm describes the range outside which a sensor's mean in one period is an outlier: the median of all
// sensors' means, and the allowed distance from it. All distances are stored halved, so that they cannot
// overflow.
type norm struct {
	known  bool
	median float64
	limit  float64 // the largest normal distance from the median for a mean without noise
	step   float64 // a distance below this may be caused by a change in all sensors
}

func halfDistance(a, b float64) float64 { return math.Abs(a/2 - b/2) }

// findOutliers returns the sensors whose mean is too far from the median of all sensors in some period, the
// most extreme first. The result compared is the number of sensors that could be compared with others.
func findOutliers(profiles []Profile, periods int) (all []farSensor, compared int) {
	norms := make([]norm, periods)
	for period := range norms {
		norms[period] = normOf(profiles, period, periods)
	}
	// While all sensors rise or fall, sensors that report early or late in a period differ by up to the
	// change between periods.
	for i := 1; i < periods; i++ {
		a, b := &norms[i-1], &norms[i]
		if a.known && b.known {
			b.step = halfDistance(a.median, b.median)
			a.step = max(a.step, b.step)
		}
	}
	noiseLimit := OutlierFactor * distancePerNoise * typicalNoise(profiles)
	for i := range profiles {
		p := &profiles[i]
		farthest := farSensor{}
		wasCompared := false
		for period, n := range norms {
			if !n.known || !p.has(period) {
				continue
			}
			wasCompared = true
			// The mean of a few values varies more than the mean of many values.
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

// typicalNoise returns the median noise of the sensors that have enough values to estimate their noise.
// It returns 0 if there are so few such sensors that a faulty one could determine the result.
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

// normOf computes the median of the sensors' means in one period, and the distance from it beyond which a
// sensor is an outlier.
//
// If fewer than minReliableSample sensors reported in the period, the sample is too small for a reliable distance,
// so normOf adds the means of other sensors from the nearest periods. The added means affect the median only
// if fewer than minCompared sensors reported in the period itself.
func normOf(profiles []Profile, period, periods int) norm {
	var means []float64
	taken := make([]bool, len(profiles))
	addPeriod := func(period int) {
		for i := range profiles {
			if !taken[i] && profiles[i].has(period) {
				taken[i] = true
				means = append(means, profiles[i].Means[period])
			}
		}
	}
	addPeriod(period)
	own := normOfMeans(means)
	if len(means) == 0 || len(means) >= minReliableSample {
		return own
	}
	for away := 1; away < periods && len(means) < minReliableSample; away++ {
		addPeriod(period - away)
		addPeriod(period + away)
	}
	wide := normOfMeans(means)
	if own.known {
		wide.median = own.median
		wide.limit = max(own.limit, wide.limit)
	}
	return wide
}

// normOfMeans computes the median of the sensors' means, and the distance from it beyond which a sensor is an
// outlier. If there are fewer than minCompared means, the result's field known is false.
func normOfMeans(means []float64) norm {
	if len(means) < minCompared {
		return norm{}
	}
	n := norm{known: true, median: median(means)}
	distances := make([]float64, len(means))
	for i, mean := range means {
		distances[i] = halfDistance(mean, n.median)
	}
	const rounding = 1e-14 // means of the same values, summed in another order, differ by less than this
	n.limit = OutlierFactor * median(distances)
	if n.limit <= rounding*math.Abs(n.median) {
		n.limit = zeroDeviationThreshold * halfDistance(n.median, 0)
	}
	return n
}

// median sorts values in place and returns their median. values must not be empty.
func median(values []float64) float64 {
	slices.Sort(values)
	return weightedMean(values[(len(values)-1)/2], values[len(values)/2], 0.5)
}
