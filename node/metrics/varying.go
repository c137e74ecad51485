package metrics

import "github.com/prometheus/client_golang/prometheus"

// GaugesBy registers gauges of one name whose label values come and go, such as one for each
// tenant. read returns them by that value. As Gauge.
func (r *Registry) GaugesBy(name, help, label string, read func() map[string]float64) {
	r.GaugeSeries(name, help, []string{label}, func() (all []Series) {
		for text, value := range read() {
			all = append(all, Series{[]string{text}, value})
		}
		return all
	})
}

// varying implements prometheus.Collector.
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

// Series is one value of a metric, with the values of its labels.
type Series struct {
	Labels []string
	Value  float64
}

// GaugeSeries is GaugesBy for several labels. No two of the series may have the same label values.
func (r *Registry) GaugeSeries(name, help string, labels []string, read func() []Series) {
	r.registry.MustRegister(varying{prometheus.NewDesc(namespace+"_"+name, help, labels, nil), prometheus.GaugeValue, read})
}

// CounterSeries is GaugeSeries for counters.
func (r *Registry) CounterSeries(name, help string, labels []string, read func() []Series) {
	r.registry.MustRegister(varying{prometheus.NewDesc(namespace+"_"+name, help, labels, nil), prometheus.CounterValue, read})
}
