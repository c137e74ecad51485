package server

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"dormouse/bench/api"
)

var client = &http.Client{Timeout: 10 * time.Second}

// Counter reads a metric without labels from the API at base.
func Counter(ctx context.Context, base, name string) (float64, error) {
	page, err := readMetrics(ctx, base)
	if err != nil {
		return 0, err
	}
	return parseMetric(page, name)
}

// Metrics reads those of the named metrics without labels that the API at base has.
func Metrics(ctx context.Context, base string, names []string) (map[string]float64, error) {
	page, err := readMetrics(ctx, base)
	values := map[string]float64{}
	for _, name := range names {
		if v, err := parseMetric(page, name); err == nil {
			values[name] = v
		}
	}
	return values, err
}

func readMetrics(ctx context.Context, base string) ([]byte, error) {
	_, page, err := api.Send(ctx, client, http.MethodGet, base+"/metrics", nil, nil)
	if err != nil {
		return nil, fmt.Errorf("server: cannot read metrics: %w", err)
	}
	return page, nil
}

// parseMetric finds "name value" in the text format of Prometheus.
func parseMetric(page []byte, name string) (float64, error) {
	for line := range bytes.Lines(page) {
		found, value, ok := bytes.Cut(bytes.TrimSpace(line), []byte{' '})
		if ok && string(found) == name {
			v, err := strconv.ParseFloat(string(value), 64)
			if err != nil {
				return 0, fmt.Errorf("server: cannot parse the metric %s: %w", name, err)
			}
			return v, nil
		}
	}
	return 0, fmt.Errorf("server: the metric %s was not found", name)
}
