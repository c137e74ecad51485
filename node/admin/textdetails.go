package admin

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

var textPartSchema = schemaOf[platform.TextPart]("TextPart", notes{
	"":        "A piece of a sentence. At most one of the fields time, setting and past is present.",
	"time":    "The time that the piece gives in UTC.",
	"setting": "The device setting that the piece names.",
	"past":    "The past tense of a verb that says which version the device runs.",
})

var textDetailsSchema = schemaOf[platform.TextDetails]("TextDetails", notes{
	"": "The values in the texts of an operation. Present only if the request has withTextDetails=true. " +
		"A list of parts is omitted if its text can be shown as it is.",
	"waiting":          "The parts of dormouse_Waiting.text.",
	"failureReason":    "The parts of the failureReason of a firmware or software update.",
	"firmwareText":     "The parts of dormouse_Firmware.text.",
	"firmwareWaiting":  "The parts of dormouse_Firmware.waiting.",
	"lines":            "One entry for each entry of dormouse_Results.",
	"lines.status":     "The response code with its name, unless the line succeeded and returned values.",
	"lines.diagnostic": "The explanation that follows the status in the line's error.",
	"lines.resources":  "The paths that the line has read, with their names. Omitted for an operation of one line.",
}).member("waiting", textPartSchema).member("failureReason", textPartSchema).
	member("firmwareText", textPartSchema).member("firmwareWaiting", textPartSchema)

// showOperation responds to the GET of one operation. Unlike getOperation, which also supplies the state that an
// audit entry stores, it adds the text details if the request asks for them.
func (s *site) showOperation(_ http.ResponseWriter, r *http.Request, id ids.Operation) (answer, error) {
	p, err := s.in(r).Operation(r.Context(), id)
	if err != nil { // an unknown operation gets status 404, whatever the query says
		return answer{}, err
	}
	q := parseQuery(r.URL.RawQuery)
	appendOperation := q.operationEncoder()
	return itemOf(r, mediaOperation, &p, appendOperation, q.err)
}

// operationEncoder returns the function that encodes an operation as the query requests it.
func (p *parameters) operationEncoder() func([]byte, *platform.Operation, string) []byte {
	if !p.bool(platform.TextDetailsParameter) {
		return platform.AppendOperation
	}
	return func(dst []byte, op *platform.Operation, base string) []byte {
		details, _ := json.Marshal(textDetailsOf(op)) // all its times have a year of four digits, so it encodes
		shown := *op
		shown.Fragments = op.Fragments.With(platform.TextDetailsFragment, details)
		return platform.AppendOperation(dst, &shown, base)
	}
}

// textDetailsOf recovers the values in the texts of an operation, with the help of the packages that wrote the texts.
func textDetailsOf(op *platform.Operation) (d platform.TextDetails) {
	if op.Waiting != nil {
		d.Waiting = usefulParts(op.Waiting.Text, operations.SplitTimes)
	}
	status, hasStatus := op.Fragments.FirmwareStatus()
	d.FirmwareText = usefulParts(status.Text, firmware.SplitText)
	d.FirmwareWaiting = usefulParts(status.Waiting, operations.SplitTimes)
	if hasStatus || op.Fragments.Get(platform.FirmwareFragment) != nil ||
		op.Fragments.Get(platform.SoftwareFragment) != nil {
		d.FailureReason = usefulParts(op.Failure, firmware.SplitText)
	}
	lines, _ := command.ParseBlanked(op.Text) // the operation of an agent need not contain LwM2M commands
	if len(lines) > 0 {
		d.Lines = command.LineDetails(op.Results, op.Result, len(lines) > 1)
	}
	return d
}

// usefulParts splits a text into parts. It returns nil if the parts would only repeat the text.
func usefulParts(text string, split func(string) []platform.TextPart) []platform.TextPart {
	parts := split(text)
	var joined strings.Builder
	for _, part := range parts {
		joined.WriteString(part.Text)
	}
	if joined.String() == text && !slices.ContainsFunc(parts, operations.HasValue) {
		return nil
	}
	return parts
}
