package platform

import "time"

// TextDetailsFragment is the fragment of an operation that holds its [TextDetails]. The fragment is not stored.
// The API adds it to a response if the request has the query parameter [TextDetailsParameter].
const TextDetailsFragment = "dormouse_TextDetails"

// TextDetailsParameter is the Boolean query parameter that requests [TextDetailsFragment].
const TextDetailsParameter = "withTextDetails"

// TextDetails holds the values that the texts of an operation contain, so that a client can format them without
// parsing the texts (docs/commands.md). A list of parts is empty if its text can be shown as it is.
type TextDetails struct {
	Waiting         []TextPart    `json:"waiting,omitempty"`         // the parts of Waiting.Text
	FailureReason   []TextPart    `json:"failureReason,omitempty"`   // only for a firmware or software update
	FirmwareText    []TextPart    `json:"firmwareText,omitempty"`    // the parts of FirmwareStatus.Text
	FirmwareWaiting []TextPart    `json:"firmwareWaiting,omitempty"` // the parts of FirmwareStatus.Waiting
	Lines           []LineDetails `json:"lines,omitempty"`           // one for each entry of dormouse_Results
}

// TextPart is a piece of a sentence. At most one of the fields after Text is set, and says what the piece stands for.
type TextPart struct {
	Text    string    `json:"text"`
	Time    time.Time `json:"time,omitzero"`     // the time that Text gives in UTC
	Setting string    `json:"setting,omitempty"` // the device setting that Text names, such as fwUpdateURL
	Past    string    `json:"past,omitempty"`    // the past tense of a verb that says which version the device runs
}

// LineDetails holds the values in the result text and in the error text of one command line.
type LineDetails struct {
	// Status is the response code with its name, such as "2.04 Changed". It is empty if the device did not
	// respond, or if the line succeeded and returned values.
	Status string `json:"status,omitempty"`
	// Diagnostic is the explanation that follows Status in the error text.
	Diagnostic string `json:"diagnostic,omitempty"`
	// Resources lists the values that the line has read, in the order of the result text. It is empty for an
	// operation of one line, because the whole result text then belongs to that line.
	Resources []NamedPath `json:"resources,omitempty"`
}

// NamedPath is an LwM2M path with the name of its resource. Name is empty if no device type defines the resource.
type NamedPath struct {
	Path string `json:"path"`
	Name string `json:"name,omitempty"`
}
