package backup

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/persistence/archive"
)

func TestRequestSyntax(t *testing.T) {
	for want, bodies := range map[error][]string{
		nil:               {"", "null", "{}\n", `{"have":null}`, `{"later":[{}], "have":[ ]}`},
		api.ErrBadRequest: {"{", "[]", "x", "{}{}", `{"have"`, `{"have":[`, `{"have":[]`, `{"have":{}}`, `{"have":["ab"]}`, `{"have":[1]}`, `{"follows":1}`},
		api.ErrTooLarge:   {`{"have":["` + strings.Repeat("a", maxBetweenIDs)},
	} {
		for _, body := range bodies {
			if _, err := readRequest(strings.NewReader(body)); !errors.Is(err, want) {
				t.Errorf("%.40s: got %v, want %v", body, err, want)
			}
		}
	}
}

func TestRequestBodyIsPlainJSON(t *testing.T) {
	r := Request{Have: []archive.ID{{1}, {2}, {3}}, Follows: Stored{"c]", 7}, Progress: true}
	want, rest := must(json.Marshal(r)), r.Have[1:]
	r.Have = r.Have[:1]
	if got := must(io.ReadAll(r.Body(slices.Values(rest)))); string(got) != string(want) {
		t.Errorf("got %s, want %s", got, want)
	}
	got := must(readRequest(r.Body(nil)))
	if !got.have.Has(archive.ID{1}) || got.have.Has(archive.ID{2}) || got.follows != r.Follows || !got.wantsProgress {
		t.Errorf("got %+v", got)
	}
}

func TestRequestWithMoreThanMaxHaveChunks(t *testing.T) {
	suite.Integration(t)
	have := make([]archive.ID, MaxHave+1)
	for i := range have {
		binary.LittleEndian.PutUint32(have[i][:], uint32(i))
	}
	if got := must(readRequest(Request{Have: have}.Body(nil))); !got.have.Has(have[MaxHave]) {
		t.Error("the last chunk is missing")
	}
}
