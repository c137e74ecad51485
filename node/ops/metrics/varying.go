package metrics

import "github.com/prometheus/client_golang/prometheus"

// GaugesBy registers a gauge with one label whose set of values changes over time, such as one value per
// tenant. The function read returns the gauge's current values, keyed by label value. In other respects,
// GaugesBy behaves like Gauge.
func (r *Registry) GaugesBy(name, help, label string, read func() map[string]float64) {
	r.GaugeSeries(name, help, []string{label}, func() (all []Series) {
		for text, value := range read() {
			all = append(all, Series{[]string{text}, value})
		}
		return all
	})
}

// varying implements prometheus.Collector for a metric whose set of label values can change between
// scrapes.
type varying struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
	read func() []Series
}

func (v varying) Describe(to chan<- *prometheus.Desc) { to <- v.desc }

func (v varying) Collect(to chan<- prometheus.Metric) {
	for _, s := range v.read() {
		to <- prometheus.MustNewConstMetric(v.desc, v.kind, s.Value, s.Labels...)
	}
}

// Series is one current value of a metric, together with the label values that identify it.
type Series struct {
	Labels []string
	Value  float64
}

// GaugeSeries registers a gauge with several labels whose values change over time. The function read returns
// the current series, and no two series may have the same label values.
func (r *Registry) GaugeSeries(name, help string, labels []string, read func() []Series) {
	r.registry.MustRegister(varying{prometheus.NewDesc(namespace+"_"+name, help, labels, nil), prometheus.GaugeValue, read})
}

// CounterSeries registers a counter with several labels whose values change over time. The function read
// returns the current series, and no two series may have the same label values.
func (r *Registry) CounterSeries(name, help string, labels []string, read func() []Series) {
	r.registry.MustRegister(varying{prometheus.NewDesc(namespace+"_"+name, help, labels, nil), prometheus.CounterValue, read})
}
