package backend

import "time"

// Refusal is a device that was refused, for one reason and from one address. Texts that it
// sent are printable and short.
type Refusal struct {
	Time     time.Time `json:"time"`               // the last time
	First    time.Time `json:"firstTime"`          // and the first
	Count    int       `json:"count"`              // how often between them
	Endpoint string    `json:"endpoint,omitempty"` // its name, as far as it is known
	Identity string    `json:"pskId,omitempty"`
	Subject  string    `json:"subject,omitempty"` // of its certificate
	Address  string    `json:"address"`
	Listener string    `json:"listener"` // coap, coaps or bootstrap
	Cause    string    `json:"cause"`    // one word for programs
	Reason   string    `json:"reason"`   // a sentence that says what helps
	Device   string    `json:"deviceId,omitempty"`
}

// Refusals are the newest of all nodes, the last one first.
type Refusals struct {
	List    []Refusal `json:"refusals"`
	Missing []Missing `json:"missing,omitempty"` // nodes that did not tell theirs
}

// Missing is a node whose part of an answer is missing.
type Missing struct {
	Node   string `json:"node"`
	Reason string `json:"reason"`
}
