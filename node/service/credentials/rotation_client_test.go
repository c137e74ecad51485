package credentials

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"

	"dormouse/codec/platform"
	"dormouse/node/client"
)

func TestCampaignsReachExactlyTheRotatedDevices(t *testing.T) {
	var rotated RotationOutcome
	for i := range platform.MaxBulkDevices + 1 {
		rotated.Deliverable = append(rotated.Deliverable, strconv.Itoa(i+1))
	}
	for filter, want := range map[string]string{
		"*":                      "key:old -key:noBootstrap *",
		"group:North sort:name":  "key:old -key:noBootstrap group:North",
		"key:unchanged":          "",
		"group:North state:late": "",
	} {
		targets := RotationClient{Selections: []RotationSelection{{Filter: filter}}}.targets(rotated)
		if want != "" {
			if len(targets) != 1 || targets[0].Filter != want {
				t.Errorf("%s: the filter is %q, want %q", filter, targets[0].Filter, want)
			}
			continue
		}
		var listed []string
		for _, one := range targets {
			for _, id := range one.Devices {
				listed = append(listed, id.String())
			}
		}
		if len(targets) != 2 || !slices.Equal(listed, rotated.Deliverable) {
			t.Errorf("%s: %d campaigns list %d devices", filter, len(targets), len(listed))
		}
	}
}

// busyOnce answers its first request with 503.
type busyOnce struct{ requests int }

func (b *busyOnce) RoundTrip(*http.Request) (*http.Response, error) {
	b.requests++
	response := httptest.NewRecorder()
	if b.requests == 1 {
		response.WriteHeader(http.StatusServiceUnavailable)
	}
	response.WriteString(`{"changed":1}`)
	return response.Result(), nil
}

func TestFailedRequestIsRepeatedOnlyIfItSelectsTheSameDevices(t *testing.T) {
	for selection, wantSuccess := range map[RotationSelection]bool{
		{Endpoint: "meter"}: true, {Filter: "group:North"}: true, {Filter: "key:unchanged"}: false,
	} {
		synctest.Test(t, func(t *testing.T) {
			api, err := client.New(client.Config{URL: "http://localhost", Transport: &busyOnce{}})
			if err != nil {
				t.Fatal(err)
			}
			_, err = RotationClient{API: api, Selections: []RotationSelection{selection}}.Rotate(t.Context(), Rotation{})
			if (err == nil) != wantSuccess {
				t.Errorf("%+v: got %v", selection, err)
			}
		})
	}
}
