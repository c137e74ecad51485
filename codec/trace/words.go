package trace

import (
	"encoding/binary"
	"encoding/hex"
	"strconv"
	"strings"
	"unicode/utf8"

	"dormouse/codec/coap"
)

var methodNames = map[coap.Code]string{
	coap.Empty: "empty", coap.GET: "GET", coap.POST: "POST", coap.PUT: "PUT", coap.DELETE: "DELETE", coap.FETCH: "FETCH", coap.PATCH: "PATCH", coap.IPATCH: "iPATCH",
}

var codeNames = map[coap.Code]string{
	coap.Created: "Created", coap.Deleted: "Deleted", coap.Valid: "Valid", coap.Changed: "Changed", coap.Content: "Content", coap.Continue: "Continue",
	coap.BadRequest: "Bad Request", coap.Unauthorized: "Unauthorized", coap.BadOption: "Bad Option", coap.Forbidden: "Forbidden", coap.NotFound: "Not Found",
	coap.MethodNotAllowed: "Method Not Allowed", coap.NotAcceptable: "Not Acceptable", coap.RequestEntityIncomplete: "Request Entity Incomplete",
	coap.Conflict: "Conflict", coap.PreconditionFailed: "Precondition Failed", coap.RequestEntityTooLarge: "Request Entity Too Large",
	coap.UnsupportedContentFormat: "Unsupported Content-Format", coap.TooManyRequests: "Too Many Requests", coap.InternalServerError: "Internal Server Error",
	coap.NotImplemented: "Not Implemented", coap.BadGateway: "Bad Gateway", coap.ServiceUnavailable: "Service Unavailable", coap.GatewayTimeout: "Gateway Timeout",
	coap.ProxyingNotSupported: "Proxying Not Supported",
}

// errorCauses maps the CoAP error codes that a device can respond with to their likely causes.
var errorCauses = map[coap.Code]string{
	coap.BadRequest:               "The device could not parse the request, or the value is not valid for the resource.",
	coap.Unauthorized:             "The device's access control does not allow the server to perform this operation.",
	coap.BadOption:                "The device does not recognize an option in the request.",
	coap.Forbidden:                "The device does not allow this request.",
	coap.NotFound:                 "The device has no such object, instance or resource.",
	coap.MethodNotAllowed:         "The resource does not support this operation.",
	coap.NotAcceptable:            "The device cannot respond in the requested content format.",
	coap.RequestEntityIncomplete:  "The device has not received the earlier blocks of the request.",
	coap.RequestEntityTooLarge:    "The value is too long for the device.",
	coap.UnsupportedContentFormat: "The device does not support the content format of the request.",
	coap.TooManyRequests:          "The device is receiving too many requests.",
	coap.InternalServerError:      "An internal error occurred on the device.",
	coap.NotImplemented:           "The device does not implement this operation.",
	coap.ServiceUnavailable:       "The device is temporarily unable to handle the request.",
}

// cause explains the likely cause of an error response, and returns "" if answer is not an error
// response. device is true if the device sent the response.
func cause(request, answer *coap.Message, device bool) string {
	if answer.Code.IsSuccess() || !answer.Code.IsResponse() {
		return ""
	}
	said := ""
	if utf8.Valid(answer.Payload) {
		said = strings.TrimSpace(string(answer.Payload))
	}
	switch {
	case !device && said != "":
		return "The server rejected the request: " + strings.TrimSuffix(said, ".") + "."
	case !device && answer.Code == coap.NotFound && deviceOperationName(request) == "Update":
		return "The registration has ended or was replaced, so the device must register again."
	case !device:
		return "The server rejected the request."
	case said != "":
		return strings.TrimSpace(errorCauses[answer.Code] + " The device's diagnostic message: " + strconv.Quote(said))
	}
	return errorCauses[answer.Code]
}

var optionNames = map[coap.OptionID]string{
	coap.OptIfMatch: "If-Match", coap.OptUriHost: "Uri-Host", coap.OptETag: "ETag", coap.OptIfNoneMatch: "If-None-Match", coap.OptObserve: "Observe",
	coap.OptUriPort: "Uri-Port", coap.OptLocationPath: "Location-Path", coap.OptUriPath: "Uri-Path", coap.OptContentFormat: "Content-Format", coap.OptMaxAge: "Max-Age",
	coap.OptUriQuery: "Uri-Query", coap.OptAccept: "Accept", coap.OptLocationQuery: "Location-Query", coap.OptBlock2: "Block2", coap.OptBlock1: "Block1",
	coap.OptSize2: "Size2", coap.OptProxyUri: "Proxy-Uri", coap.OptProxyScheme: "Proxy-Scheme", coap.OptSize1: "Size1", coap.OptEcho: "Echo",
	coap.OptNoResponse: "No-Response", coap.OptRequestTag: "Request-Tag",
}

// optionText formats a CoAP option with its name and value, for example "Uri-Path: 3303".
func optionText(id coap.OptionID, value []byte) string {
	name, known := optionNames[id]
	if !known {
		return "Option " + strconv.Itoa(int(id)) + ": " + hex.EncodeToString(value)
	}
	return name + ": " + optionValue(id, value)
}

// optionValue formats the value of a CoAP option according to the option's type, falling back to
// hexadecimal.
func optionValue(id coap.OptionID, value []byte) string {
	m := coap.Message{Options: []coap.Option{{ID: id, Value: value}}}
	switch id {
	case coap.OptUriHost, coap.OptLocationPath, coap.OptUriPath, coap.OptUriQuery, coap.OptLocationQuery, coap.OptProxyUri, coap.OptProxyScheme:
		return strings.ToValidUTF8(string(value), "\uFFFD")
	case coap.OptContentFormat:
		return m.ContentFormat().String()
	case coap.OptAccept:
		return m.Accept().String()
	case coap.OptBlock1, coap.OptBlock2:
		if b, _, err := m.Block(id); err == nil {
			more := ", last block"
			if b.More {
				more = ", more blocks follow"
			}
			return "number " + strconv.Itoa(int(b.Num)) + ", block size " + strconv.Itoa(b.Size()) + " bytes" + more
		}
	case coap.OptObserve, coap.OptUriPort, coap.OptMaxAge, coap.OptSize1, coap.OptSize2, coap.OptNoResponse:
		if len(value) <= 4 {
			n, _ := m.Uint(id)
			return strconv.FormatUint(uint64(n), 10)
		}
	}
	return hex.EncodeToString(value)
}

// option decodes the CoAP option at the start of b (RFC 7252 section 3.1). The argument before is the number
// of the previous option. It returns the option's number, its value and the number of bytes consumed. ok is
// false if the option is malformed.
func option(b []byte, before int) (id int, value []byte, n int, ok bool) {
	delta := int(b[0] >> 4)
	length := int(b[0] & 15)
	n = 1
	for _, part := range []*int{&delta, &length} {
		switch {
		case *part == 13 && len(b) > n:
			*part = 13 + int(b[n])
			n++
		case *part == 14 && len(b) > n+1:
			*part = 269 + int(binary.BigEndian.Uint16(b[n:]))
			n += 2
		case *part > 12:
			return 0, nil, 0, false
		}
	}
	if len(b) < n+length {
		return 0, nil, 0, false
	}
	return before + delta, b[n : n+length], n + length, true
}

// CodeText formats a CoAP response code with its name, for example "4.04 Not Found".
func CodeText(c coap.Code) string { return strings.TrimSpace(c.String() + " " + codeNames[c]) }
