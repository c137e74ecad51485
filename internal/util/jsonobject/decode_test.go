package jsonobject

import (
	"encoding/json"
	"net/netip"
	"strings"
	"testing"
	"time"
)

type selfDecoding struct{ Port int }

func (s *selfDecoding) UnmarshalJSON(text []byte) error {
	type plain selfDecoding
	return json.Unmarshal(text, (*plain)(s))
}

// The defaults of encoding/json/v2 would reject each of these texts, or ignore its field.
func TestDecodeAcceptsWhatEncodingJSONAccepts(t *testing.T) {
	for body, want := range map[string]string{
		`{"NAME":"a"}`:            "a",
		`{"name":"a","name":"b"}`: "b",
		"{\"name\":\"a\xff\"}":    "a\ufffd",
		`{"name":"\ud800"}`:       "\ufffd",
		`{"name":"a"} trailing`:   "a",
	} {
		var into struct {
			Name string `json:"name"`
		}
		err := Decode([]byte(body), &into)
		if err != nil || into.Name != want {
			t.Errorf("%s: %q, %v", body, into.Name, err)
		}
	}
}

func TestJSONErrorsNameNothingOfGo(t *testing.T) {
	type Inner struct {
		Port uint16 `json:"port"`
	}
	var into struct {
		Theme   *string          `json:"theme"`
		Columns []string         `json:"columns"`
		Target  struct{ Inner }  `json:"target"`
		Address netip.Addr       `json:"address"`
		List    []Inner          `json:"list"`
		At      time.Time        `json:"at"`
		ID      uint64           `json:"id,string"`
		Key     []byte           `json:"key"`
		Named   map[string]Inner `json:"named"`
		Own     selfDecoding     `json:"own"`
		Wait    Duration         `json:"wait"`
	}
	for body, want := range map[string]string{
		`{"theme":1}`:                 "theme: expected a string, found a number",
		`{"columns":{}}`:              "columns: expected a list, found an object",
		`{"columns":[true]}`:          "columns[0]: expected a string, found true or false",
		`{"target":{"port":"1"}}`:     "target.port: expected a whole number, found a string",
		`{"target":{"port":70000}}`:   "target.port: expected a whole number, found the number 70000",
		`{"address":1}`:               "address: expected a string, found a number",
		`{"at":"now"}`:                `a time must have the form "2026-01-31T12:00:00Z"`,
		`{"at":1}`:                    `a time must have the form "2026-01-31T12:00:00Z"`,
		`{"id":1}`:                    `an ID must be a string of digits, such as "42"`,
		`{"Theme":"","colums":[]}`:    `Unknown field "colums"; did you mean "columns"?`,
		`{"target":{"xyz":1}}`:        `Unknown field "target.xyz". The valid fields are port.`,
		`{"list":[{},{"xyz":1}]}`:     `Unknown field "list[1].xyz"`,
		`{"list":[{},{"port":true}]}`: "list[1].port: expected a whole number, found true or false",
		`{"named":{"a":{"prt":1}}}`:   `Unknown field "named.a.prt"; did you mean "named.a.port"?`,
		`{"7":1}`:                     `Unknown field "7"`,
		`{"own":1}`:                   "own: expected an object, found a number",
		`{"own":{"port":"1"}}`:        "own.port: expected a whole number, found a string",
		`{"id":"secret"}`:             `id: an ID must be a string of digits, such as "42"`,
		`{"key":"secret!"}`:           "key: illegal base64 data at input byte 6",
		`{"wait":true}`:               "The JSON is not valid: expected a duration with its unit",
		`{"xyz":1,}`:                  "The JSON is not valid: invalid character",
		`{"xyz":1`:                    "it is incomplete",
		`[]`:                          "expected an object, found a list",
		`{`:                           "it is incomplete",
		``:                            "it is empty",
	} {
		err := Decode([]byte(body), &into)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", body, err)
		}
	}
}
