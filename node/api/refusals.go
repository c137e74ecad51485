package api

import "time"

// Refusal summarizes the rejected attempts of one device that had the same cause and the same source
// address. Strings that came from the device are short and contain only printable characters.
type Refusal struct {
	Time     time.Time `json:"time"`               // the time of the latest rejection
	First    time.Time `json:"firstTime"`          // the time of the first rejection
	Count    int       `json:"count"`              // the number of rejections from First to Time
	Endpoint string    `json:"endpoint,omitempty"` // the endpoint name, if it is known
	Identity string    `json:"pskId,omitempty"`
	Subject  string    `json:"subject,omitempty"` // the subject of the device's certificate
	Address  string    `json:"address"`
	Listener string    `json:"listener"`          // coap, coaps, bootstrap, coap-tcp or coaps-tcp
	Cause    string    `json:"cause"`             // a machine-readable code of one word
	Reason   string    `json:"reason"`            // a sentence that explains how to fix the problem
	Details  string    `json:"details,omitempty"` // the end of Reason that concerns only this certificate or connection
	Device   string    `json:"deviceId,omitempty"`
}

// Refusals lists the most recent rejections of devices on all nodes, newest first.
type Refusals struct {
	List    []Refusal `json:"refusals"`
	Missing []Missing `json:"missing,omitempty"` // nodes that did not report their rejections
}

// Missing names a node whose data is missing from a cluster-wide response, and gives the reason.
type Missing struct {
	Node   string `json:"node"`
	Reason string `json:"reason"`
}
