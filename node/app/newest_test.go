package app_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
)

// Each node of a cluster lists the same newest measurements with the index as without, also
// after shards have changed their leaders. A list with its total does not use the index.
func TestNewestMeasurementsInCluster(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	a, b, c := threeWithDevice(t)
	begun := time.Now().Add(-time.Hour)
	measure := func(round int) {
		for range 12 {
			check(t, apptest.Eventually(func() error { // shards may be without a leader
				made, err := a.api.Expect(http.StatusCreated, http.MethodPost, platform.ObjectsPath, `{"name":"hall"}`)
				if err != nil {
					return err
				}
				source := must[platform.ManagedObject](t)(apptest.DecodeObject(made.Body)).ID
				var list []string
				for _, second := range []int{3, 1, 2, 2} {
					at := begun.Add(time.Duration(2*round+second) * time.Second).Format(time.RFC3339)
					list = append(list, fmt.Sprintf(`{"source":{"id":"%s"},"time":"%s","type":"t","c8y_T":{"T":{"value":1}}}`, source, at))
				}
				_, err = a.api.Expect(http.StatusCreated, http.MethodPost, platform.MeasurementsPath, `{"measurements":[`+strings.Join(list, ",")+`]}`)
				return err
			}))
		}
	}
	compare := func(mates ...*mate) {
		for _, m := range mates {
			var indexed, scanned struct{ Measurements []struct{ ID string } }
			const path = platform.MeasurementsPath + "?dateFrom=2000-01-01&revert=true&pageSize=40"
			check(t, apptest.Eventually(func() error { return m.get(path, &indexed) }))
			check(t, apptest.Eventually(func() error { return m.get(path+"&withTotalElements=true", &scanned) }))
			if len(indexed.Measurements) != 40 || !slices.Equal(indexed.Measurements, scanned.Measurements) {
				t.Fatalf("node %s lists %v, want %v", m.name, indexed, scanned)
			}
		}
	}
	measure(0)
	compare(a, b, c)
	c.terminate()
	measure(1)
	compare(a, b)
	c.start(a)
	formed(t, 3, a, b, c)
	measure(2)
	compare(a, b, c)
}
