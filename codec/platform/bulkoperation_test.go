package platform

import (
	"encoding/json"
	"strings"
	"testing"
)

// bulkRequests are bodies with a part of the request, or of the error, that they give.
var bulkRequests = map[string]string{
	`{"groupId":18446744073709551615,"operationPrototype":{"c8y_Restart":{}}}`:     `"group":18446744073709551615`,
	`{"deviceIds":["5",6],"operationPrototype":{"deviceId":9,"c8y_Restart":{}}}`:   `"devices":[5,6]`,
	`{"failedParentId":"3","groupId":null,"creationRamp":"0.5","status":"ACTIVE"}`: `{"selection":{"failedParent":3},"ramp":0.5}`,
	`{"failedParentId":3,"groupId":"4"}`:                                           "exactly one of",
	`{"filter":" "}`:                                                               "exactly one of",
	`{"deviceIds":[]}`:                                                             "exactly one of",
	`{"deviceIds":"5"}`:                                                            "must be a list",
	`{"deviceIds":[null]}`:                                                         "null is not a valid ID",
	`{"groupId":1.5e19}`:                                                           "is not a valid ID",
	`{"groupId":4}`:                                                                "operationPrototype is missing",
	`{"groupId":4,"operationPrototype":{"description":"x"}}`:                       "text is missing",
	`{"groupId":4,"startdate":"2030-01-01"}`:                                       `unknown field "startdate"`,
	`{"groupId":4,"startDate":"tomorrow"}`:                                         "is not a valid time",
	`{"creationRamp":-1}`:                                                          "from 0 to 86400",
	`{"creationRamp":"NaN"}`:                                                       "from 0 to 86400",
}

func TestParseBulkRequest(t *testing.T) {
	for body, want := range bulkRequests {
		r, err := ParseBulkRequest([]byte(body))
		if err == nil {
			err = r.Complete()
		}
		got, _ := json.Marshal(r)
		if err != nil {
			got = []byte(err.Error())
		}
		if !strings.Contains(string(got), want) {
			t.Errorf("%s: %s, want %s", body, got, want)
		}
	}
}

// A request that is accepted can be sent to another node.
func FuzzParseBulkRequest(f *testing.F) {
	for body := range bulkRequests {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		if r, err := ParseBulkRequest(body); err == nil {
			if _, err := json.Marshal(r); err != nil {
				t.Error(err)
			}
		}
	})
}
