package search

import "testing"

func TestNames(t *testing.T) {
	for mobile, want := range map[string]string{
		`{"cellId":4711,"mnc":1,"mcc":262}`:         "262-01-4711",
		`{"mcc":"262","mnc":"001","cellId":"4711"}`: "262-001-4711",
		`{"mnc":null,"mcc":262,"cellId":7}`:         "262-7",
		`{"cellId":"a\u0062"}`:                      "ab",
		`{"mcc":262,"mnc":1}`:                       "",
		`{"mcc":262,"cellId":""}`:                   "",
		`{"mcc":262,"cellId":{"id":1}}`:             "",
		`"4711"`:                                    "",
	} {
		if got := CellOf([]byte(`{"cellId":1,"c8y_Mobile":` + mobile + `,"name":"x"}`)); got != want {
			t.Errorf("%s: %q, want %q", mobile, got, want)
		}
	}
}
