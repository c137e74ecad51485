package ui

import (
	"strings"

	"dormouse/actors/command"
	"dormouse/node/client"
)

// coapErrorMeanings explains the CoAP error codes that devices answer with.
var coapErrorMeanings = map[string]string{
	"4.00": "The device does not understand the request",
	"4.01": "The device does not let this server do that",
	"4.02": "The device does not know an option of the request",
	"4.03": "The device forbids it",
	"4.05": "The device does not allow it here",
	"4.06": "The device cannot answer in the format that was asked for",
	"4.08": "Parts of the request did not arrive at the device",
	"4.09": "It contradicts what the device has or does",
	"4.12": "A condition of the request does not hold",
	"4.13": "The request is too large for the device",
	"4.15": "The device does not take this format of values",
	"4.29": "The device gets too many requests",
	"5.00": "The device had an internal error",
	"5.01": "The device does not implement that",
	"5.03": "The device is busy, or cannot do it now",
	"5.04": "A service behind the device did not answer",
	"5.05": "The device is not a proxy",
}

var pathLevelNames = [...]string{"path", "object", "instance", "resource", "resource instance"}

// explainCode explains a CoAP error code in the answer to a line. It returns "" if it has no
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

// describeLineFailure explains a failed line, such as "4.04 Not Found. The device has no such
// resource." It adds the device's own text if there is one.
func describeLineFailure(r *client.LineResult, line *command.Line) string {
	if r.Code == "" || !strings.HasPrefix(r.Error, r.Code) {
		return failureSentence(r.Error)
	}
	name, text, _ := strings.Cut(r.Error, ": ")
	out := name + "."
	if means := explainCode(r.Code, line); means != "" {
		out += " " + means + "."
	}
	if text != "" {
		out += " Its text: “" + text + "”."
	}
	return out
}
