package admin

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/api"
)

// Whatever the query, a page stays within its bounds and a fault is a bad
// request; and what is taken means the same when its parameters are sorted and
// escaped anew.
func FuzzQuery(f *testing.F) {
	for _, q := range []string{
		"", "pageSize=2000&currentPage=2&withTotalPages=true", "ids=1,2,3&type=a&text=b", "cursor=abc&pageSize=1",
		"query=$filter%3D(name+eq+'x*')+$orderby%3Dname&fragmentType=a.b", "q=(", "query=bygroupid(1)",
		"deviceId=1&agentId=1&status=PENDING&revert=true", "dateFrom=2026-01-31&dateTo=2026-01-31T12:00:00+01:00", "path=/3/0", "a=%zz", "currentPage=2147483648&pageSize=2000",
	} {
		f.Add(q)
	}
	type reading struct {
		objects    filter.Selection
		operations api.OperationFilter
		page       api.Page
	}
	read := func(raw string) (reading, error) {
		q := parseQuery(raw)
		r := reading{q.selection(true), q.operationFilter(), q.paging(platform.DefaultPageSize).page()}
		q.below()
		return r, q.err
	}
	f.Fuzz(func(t *testing.T, raw string) {
		first, err := read(raw)
		if err != nil {
			if v, _ := api.Judge(err); v.Status != http.StatusBadRequest && v.Status != http.StatusUnprocessableEntity {
				t.Fatalf("%q: %v", raw, err)
			}
			return
		}
		p := first.page
		if p.Size < 1 || p.Size > platform.MaxPageSize || p.Skip < 0 || len(first.objects.IDs) > filter.MaxIDs || len(p.Cursor) > 512 || (p.Cursor != "" && p.Skip != 0) {
			t.Fatalf("%q is out of bounds: %+v", raw, first)
		}
		values, err := url.ParseQuery(raw)
		if err != nil {
			t.Fatalf("%q was taken and is %v", raw, err)
		}
		if second, err := read(values.Encode()); err != nil || !reflect.DeepEqual(first, second) {
			t.Fatalf("%q is %+v, and as %q %+v, %v", raw, first, values.Encode(), second, err)
		}
	})
}

func TestQueryIsBounded(t *testing.T) {
	var many strings.Builder
	for i := range maxQuery + 1 {
		many.WriteString("&p" + strings.Repeat("x", i) + "=1")
	}
	if err := parseQuery(many.String()[1:]).err; !errors.Is(err, api.ErrBadRequest) {
		t.Errorf("%d parameters: %v", maxQuery+1, err)
	}
}

// Whatever the bytes, the parsers of bodies refuse with 4xx or take them.
func FuzzBody(f *testing.F) {
	f.Add([]byte(`{"deviceId":"1","c8y_Command":{"text":"read /3"}}`))
	f.Add([]byte(`{"name":"x","c8y_X":null}`))
	f.Add([]byte(`{"status":"FAILED","failureReason":"x"}`))
	handler := NewHandler(Options{Backend: func(string) api.Backend { return nowhere{} }})
	f.Fuzz(func(t *testing.T, body []byte) {
		for _, target := range []string{"POST /inventory/managedObjects", "PUT /inventory/managedObjects/1", "POST /devicecontrol/operations", "PUT /devicecontrol/operations/1"} {
			method, path, _ := strings.Cut(target, " ")
			req := httptest.NewRequest(method, "http://localhost"+path, strings.NewReader(string(body)))
			req.Header.Set("Content-Type", "application/json")
			w := httptest.NewRecorder()
			handler.ServeHTTP(w, req)
			if _, err := platform.ParseFault(w.Body.Bytes()); err != nil || w.Code < 400 || w.Code >= 500 {
				t.Fatalf("%s %q: %d %s, %v", target, body, w.Code, w.Body, err)
			}
		}
	})
}
