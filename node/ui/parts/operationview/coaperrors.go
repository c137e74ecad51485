package operationview

import (
	"dormouse/actors/command"
	"dormouse/codec/platform"
	"dormouse/node/client"
	"dormouse/node/ui/web/words"
)

// coapErrorMeanings explains the CoAP error codes that devices respond with.
var coapErrorMeanings = map[string]string{
	"4.00": "The device does not understand the request",
	"4.01": "The device does not authorize this server to make the request",
	"4.02": "The device does not recognize an option in the request",
	"4.03": "The device forbids this request",
	"4.05": "The device does not allow this operation on this path",
	"4.06": "The device cannot respond in the requested content format",
	"4.08": "The device did not receive all parts of the request",
	"4.09": "The request conflicts with the device's current state",
	"4.12": "A precondition of the request is not met",
	"4.13": "The request is too large for the device",
	"4.15": "The device does not support the content format of the request",
	"4.29": "The device is receiving too many requests",
	"5.00": "The device had an internal error",
	"5.01": "The device does not implement this operation",
	"5.03": "The device is busy, or cannot handle the request right now",
	"5.04": "A service behind the device did not respond in time",
	"5.05": "The device is not a proxy",
}

// pathLevelNames holds what an LwM2M path refers to, indexed by the number of its segments.
var pathLevelNames = [...]string{"path", "object", "instance", "resource", "resource instance"}

// explainCode explains a CoAP error code in the response to a line. It returns "" if it has no
// explanation.
func explainCode(code string, line *command.Line) string {
	if code == "4.04" {
		part := pathLevelNames[0]
		if len(line.Paths) > 0 {
			part = pathLevelNames[line.Paths[0].Len()]
		}
		return "The device has no such " + part
	}
	return coapErrorMeanings[code]
}

// describeLineFailure explains why a command line failed, as in "4.04 Not Found. The device has no such resource." If
// the device sent a diagnostic message, the explanation quotes it.
func describeLineFailure(r *client.LineResult, details platform.LineDetails, line *command.Line) string {
	if details.Status == "" {
		return words.FailureSentence(r.Error)
	}
	out := details.Status + "."
	if meaning := explainCode(r.Code, line); meaning != "" {
		out += " " + meaning + "."
	}
	if details.Diagnostic != "" {
		out += " Message from the device: “" + details.Diagnostic + "”."
	}
	return out
}
