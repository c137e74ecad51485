package admin

import (
	"bufio"
	"io"
	"net/http"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/api"
)

var redecodeSchema = schemaOf[api.Redecode]("Redecode", notes{
	"": "Selects the stored payloads to decode again. If the request body is " +
		"omitted or has no fields, all payloads are decoded again.",
	"dateFrom": "Select only payloads at or after this time. A date without a time means midnight UTC.",
	"dateTo":   "Select only payloads before this time.",
	"device":   "Select only the payloads of the device with this ID.",
})

// redecode starts running a decoder again on the payloads that are stored for it. The response repeats the
// request's selection of payloads, which is also recorded in the audit log.
func (s *site) redecode(w http.ResponseWriter, r *http.Request) (answer, error) {
	which, err := readRedecode(w, r)
	if err == nil && which.Device != "" { // the device must belong to the caller's tenant
		_, err = s.readLastValues(r, which.Device, lwm2m.Path{})
	}
	if err == nil {
		err = s.Decoders.Redecode(r.Context(), callerOf(r).Tenant, r.PathValue("decoder"), which)
	}
	a, err := jsonAnswer("", which, err)
	a.status = http.StatusAccepted
	return a, err
}

// readRedecode parses the selection of payloads to decode again; an empty body selects all payloads. It
// rejects unknown fields and query parameters, because ignoring them would replace more results than
// intended.
func readRedecode(w http.ResponseWriter, r *http.Request) (which api.Redecode, err error) {
	q := parseQuery(r.URL.RawQuery)
	q.only()
	if q.err != nil {
		return which, q.err
	}
	body := bufio.NewReader(r.Body)
	if _, err := body.Peek(1); err == io.EOF {
		return which, nil
	}
	r.Body = io.NopCloser(body)
	members, err := parseBody(w, r, platform.ParseFragments)
	if err != nil {
		return which, err
	}
	err = jsonobject.Read(members, func(o *jsonobject.Reader) {
		o.Time("dateFrom", &which.From)
		o.Time("dateTo", &which.To)
		o.Text("device", &which.Device)
		if members.Get("device") != nil && which.Device == "" {
			o.Fail("device", "must be the ID of a device; omit the field to select all devices")
		}
		if to, _ := members.Text("dateTo"); to != "" && !which.To.After(which.From) {
			o.Fail("dateTo", "it must be later than dateFrom")
		}
	})
	return which, refuseJSON(err)
}
