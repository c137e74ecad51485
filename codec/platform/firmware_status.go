package platform

import (
	"encoding/json"
	"time"
)

// FirmwareStatusFragment is the fragment of an operation that holds its FirmwareStatus.
const FirmwareStatusFragment = "dormouse_Firmware"

// FirmwareStatus is where a firmware update stands, or how it ended (docs/firmware.md).
type FirmwareStatus struct {
	Phase string `json:"phase"` // prepare, download, check, install, report
	State string `json:"state"`
	Text  string `json:"text"`

	Waiting      string    `json:"waiting,omitempty"` // why nothing happens now
	WaitingUntil time.Time `json:"waitingUntil,omitzero"`

	Delivery       string    `json:"delivery,omitempty"` // "push", or the scheme of the download
	Bytes          int64     `json:"bytes"`
	Size           int64     `json:"size"` // 0: not known
	BytesPerSecond float64   `json:"bytesPerSecond"`
	EstimatedEnd   time.Time `json:"estimatedEnd,omitzero"` // of the transfer, or of the probation
	SHA256         string    `json:"sha256,omitempty"`

	Attempt       int    `json:"attempt"`
	LastFailure   string `json:"lastFailure,omitempty"` // why it began again
	Result        int    `json:"result,omitempty"`      // /5/0/5 of a failure
	Advice        string `json:"advice,omitempty"`
	VersionBefore string `json:"versionBefore,omitempty"`
	VersionNow    string `json:"versionNow,omitempty"`

	Late        bool            `json:"late"` // the device is not back from the installation
	Cancellable bool            `json:"cancellable"`
	Phases      []FirmwarePhase `json:"phases,omitempty"` // those that have begun
	Ended       time.Time       `json:"ended,omitzero"`
}

// FirmwarePhase is when a phase of an update began.
type FirmwarePhase struct {
	Name  string    `json:"name"`
	Began time.Time `json:"began"`
}

// WithFirmwareStatus is the fragments of an operation with that status.
func (f Fragments) WithFirmwareStatus(s FirmwareStatus) Fragments {
	raw, err := json.Marshal(s)
	if err != nil {
		return f // a time beyond the year 9999
	}
	return f.With(FirmwareStatusFragment, raw)
}

// FirmwareStatus reads it from the fragments of an operation.
func (f Fragments) FirmwareStatus() (s FirmwareStatus, found bool) {
	err := json.Unmarshal(f.Get(FirmwareStatusFragment), &s)
	return s, err == nil
}
