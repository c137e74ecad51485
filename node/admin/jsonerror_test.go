package admin

import (
	"encoding/json"
	"net/netip"
	"strings"
	"testing"
	"time"
)

func TestJSONErrorsNameNothingOfGo(t *testing.T) {
	type Inner struct {
		Port uint16 `json:"port"`
	}
	var into struct {
		Theme   *string         `json:"theme"`
		Columns []string        `json:"columns"`
		Target  struct{ Inner } `json:"target"`
		Address netip.Addr      `json:"address"`
		At      time.Time       `json:"at"`
		ID      uint64          `json:"id,string"`
	}
	for body, want := range map[string]string{
		`{"theme":1}`:               "theme has a number where a string is expected",
		`{"columns":{}}`:            "columns has an object where an array is expected",
		`{"columns":[true]}`:        "columns has true or false where a string is expected",
		`{"target":{"port":"1"}}`:   "target.port has a string where a number is expected",
		`{"target":{"port":70000}}`: "target.port has the number 70000, which is out of range or not whole",
		`{"address":1}`:             "address has a number where a string is expected",
		`{"at":"now"}`:              `a time must be like "2026-01-31T12:00:00Z"`,
		`{"at":1}`:                  `a time must be like "2026-01-31T12:00:00Z"`,
		`{"id":1}`:                  `an ID must be digits in quotes, such as "42"`,
		`[]`:                        "the body has an array where an object is expected",
		`{`:                         "it ends too early",
		``:                          "it is empty",
	} {
		if got := explainJSONError(json.NewDecoder(strings.NewReader(body)).Decode(&into)); got != want {
			t.Errorf("%s: %s", body, got)
		}
	}
}
