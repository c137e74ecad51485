package jsonobject

import (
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
		List    []Inner         `json:"list"`
		At      time.Time       `json:"at"`
		ID      uint64          `json:"id,string"`
	}
	for body, want := range map[string]string{
		`{"theme":1}`:               "theme: expected a string, found a number",
		`{"columns":{}}`:            "columns: expected a list, found an object",
		`{"columns":[true]}`:        "columns: expected a string, found true or false",
		`{"target":{"port":"1"}}`:   "target.port: expected a whole number, found a string",
		`{"target":{"port":70000}}`: "target.port: expected a whole number, found the number 70000",
		`{"address":1}`:             "address: expected a string, found a number",
		`{"at":"now"}`:              `a time must have the form "2026-01-31T12:00:00Z"`,
		`{"at":1}`:                  `a time must have the form "2026-01-31T12:00:00Z"`,
		`{"id":1}`:                  `an ID must be a string of digits, such as "42"`,
		`{"Theme":"","colums":[]}`:  `Unknown field "colums"; did you mean "columns"?`,
		`{"target":{"xyz":1}}`:      `Unknown field "target.xyz". The valid fields are port.`,
		`{"list":[{},{"xyz":1}]}`:   `Unknown field "list[1].xyz"`,
		`[]`:                        "expected an object, found a list",
		`{`:                         "it is incomplete",
		``:                          "it is empty",
	} {
		err := Decode([]byte(body), &into)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", body, err)
		}
	}
}
