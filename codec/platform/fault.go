package platform

import "encoding/json"

// Fault is the body of an error answer.
type Fault struct {
	Error   string `json:"error"`   // the area and the kind, such as inventory/Not Found
	Message string `json:"message"` // a sentence for whoever reads it
	Info    string `json:"info"`    // a link that explains the kind

	Code        string       `json:"code,omitempty"` // the meaning of the message, such as INVALID_FIELD
	Mentions    []Mention    `json:"mentions,omitempty"`
	FieldErrors []FieldError `json:"fieldErrors,omitempty"`
	Unconfirmed []Effect     `json:"unconfirmed,omitempty"` // the effects that the client must confirm
	Plan        *Plan        `json:"plan,omitempty"`        // everything that the request would do, if its route has a plan
	Faults      []Remark     `json:"faults,omitempty"`      // what is wrong in a mapping or in a file of object definitions
}

// A Remark is about one field of a mapping, or about one place in a file of object definitions.
type Remark struct {
	Member   string `json:"member,omitempty"`
	Line     int    `json:"line,omitempty"`
	Object   string `json:"object,omitempty"`
	Resource string `json:"resource,omitempty"`
	Text     string `json:"text"`
}

// ParseFault reads a body, as a client does.
func ParseFault(body []byte) (f Fault, err error) {
	err = json.Unmarshal(body, &f)
	if err != nil {
		return Fault{}, wrongShape("%w", err)
	}
	return f, nil
}
