package agenda

import (
	"fmt"
	"strings"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

func TestSplit(t *testing.T) {
	const silence, undecodable, huge = coap.Empty, coap.Valid, coap.Changed
	type codes = map[string]coap.Code
	objects := []link.Object{{Path: lwm2m.NewPath(3, 0)}, {Path: lwm2m.NewPath(9)}, {Path: lwm2m.NewPath(9, 0)}, {Path: lwm2m.NewPath(9, 2)}}
	object, instance := Read{Path: lwm2m.NewPath(9), Resources: []uint16{7, 0}}, Read{Path: lwm2m.NewPath(3, 0), Resources: []uint16{0, 1, 2}}
	partial := instance
	partial.Partial = true
	for _, c := range []struct {
		name  string
		read  Read
		codes codes
		want  string // the Reads, then the end with the covered paths
	}{
		{"by instance", object, nil, "/9/0 /9/2: 2.05 [/9/0 /9/2]"},
		{"a large instance", object, codes{"/9/0": coap.InternalServerError}, "/9/0 /9/0/7 /9/0/0 /9/2: 2.05 [/9/0/7 /9/0/0 /9/2]"},
		{"4.13 counts too", object, codes{"/9/2": coap.RequestEntityTooLarge}, "/9/0 /9/2 /9/2/7 /9/2/0: 2.05 [/9/0 /9/2/7 /9/2/0]"},
		{"an instance is gone", object, codes{"/9/0": coap.NotFound}, "/9/0 /9/2: 2.05 [/9/0 /9/2]"},
		{"all are gone, yet the object is too large", object, codes{"/9/0": coap.NotFound, "/9/2": coap.NotFound}, "/9/0 /9/2: 5.00"},
		{"a large instance without resources", object, codes{"/9/2": coap.InternalServerError, "/9/2/7": coap.NotFound, "/9/2/0": coap.NotFound}, "/9/0 /9/2 /9/2/7 /9/2/0: 5.00"},
		{"a busy device", object, codes{"/9/2": coap.ServiceUnavailable}, "/9/0 /9/2: 5.03"},
		{"a silent device", object, codes{"/9/2": silence}, "/9/0 /9/2: not acknowledged"},
		{"a response without values", object, codes{"/9/2": undecodable}, "/9/0 /9/2: 5.00"},
		{"too many bytes", object, codes{"/9/0": huge}, "/9/0: 5.00"},
		{"a write-only resource", instance, codes{"/3/0/0": coap.MethodNotAllowed}, "/3/0/0 /3/0/1 /3/0/2: 2.05 [/3/0/1 /3/0/2]"},
		{"a bad value", instance, codes{"/3/0/1": coap.InternalServerError}, "/3/0/0 /3/0/1: 5.00"},
		{"a bad value may be left out", partial, codes{"/3/0/1": coap.InternalServerError}, "/3/0/0 /3/0/1 /3/0/2: 2.05 [/3/0/0 /3/0/2]"},
		{"but not the first", partial, codes{"/3/0/0": coap.InternalServerError}, "/3/0/0: 5.00"},
		{"values before a silence count", partial, codes{"/3/0/1": silence}, "/3/0/0 /3/0/1: 2.05 [/3/0/0]"},
	} {
		s := NewSplit(c.read, objects)
		var reads []string
		for part, found := s.Next(); found; part, found = s.Next() {
			reads = append(reads, part.String())
			values := []lwm2m.Node{{Path: lwm2m.NewPath(part.Object(), part.Instance(), 0), Value: lwm2m.Integer(1)}}
			switch code, special := c.codes[part.String()]; {
			case !special:
				s.Add(Response(coap.Content), values)
			case code == silence:
				s.Add(End{Result: &exchange.Result{Outcome: exchange.NotAcknowledged}}, nil)
			case code == huge:
				end := Response(coap.Content)
				end.Response.Payload = make([]byte, MaxSplitBytes+1)
				s.Add(end, values)
			default:
				s.Add(Response(code), nil)
			}
		}
		got := strings.Join(reads, " ") + ": "
		switch end := s.End(); {
		case end.Succeeded():
			got += fmt.Sprint(end.Response.Code, " ", s.Covered)
		case end.Answered():
			got += end.Response.Code.String()
		default:
			got += end.Outcome.String()
		}
		if got != c.want {
			t.Errorf("%s:\ngot  %s\nwant %s", c.name, got, c.want)
		}
	}
	for _, r := range []Read{{Path: lwm2m.NewPath(3, 0, 1), Resources: []uint16{1}}, {Path: lwm2m.NewPath(3, 0)}, {Path: lwm2m.NewPath(25)}, {}} {
		if NewSplit(r, objects) != nil {
			t.Errorf("%+v has smaller parts", r)
		}
	}
}
