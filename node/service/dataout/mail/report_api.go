package mail

import (
	"encoding/json"
	"time"
)

// ReportsPath is the address of the list of reports in the API.
const ReportsPath = "/service/lwm2m-agent/reports"

// These constants are the values of ReportDefinition.Type.
const (
	TypeConsumption = "consumption"
	TypeAlarms      = "alarms"
)

// These constants are the values of ReportDefinition.Every.
const (
	ReportDay   = "day"
	ReportMonth = "month"
)

// These constants are the values of ReportDefinition.Format.
const (
	CSV   = "csv"
	Excel = "xlsx"
)

// These constants are the values of Report.State.
const (
	ReportScheduled = "scheduled"
	ReportWaiting   = "waiting" // a period is due, but meters have yet to upload its last readings
	ReportSending   = "sending"
	ReportFailing   = "failing"
	ReportPaused    = "paused"
	ReportSuspended = "suspended" // the tenant is suspended
)

// ReportDefinition says what a report contains, and when and to whom it is sent.
type ReportDefinition struct {
	Type     string   `json:"type"`
	Query    string   `json:"query"` // URL-encoded parameters of the export, without its time range
	Every    string   `json:"every"`
	After    string   `json:"after"` // how long after its end a period is sent, such as 30h
	TimeZone string   `json:"timeZone"`
	Format   string   `json:"format"`
	To       []string `json:"to"`

	// IncludeUnknown also reports the devices that have not reported a fact which an exclusion in the filter tests.
	IncludeUnknown bool `json:"includeUnknown,omitempty"`
}

// Report is a report as the API shows it.
type Report struct {
	Name string `json:"name"`
	ReportDefinition
	Paused      bool   `json:"paused"`
	PauseReason string `json:"pauseReason,omitempty"`
	State       string `json:"state"`

	LastPeriod string         `json:"lastPeriod,omitempty"` // the latest period that was sent on schedule
	LastSent   time.Time      `json:"lastSent,omitzero"`
	LastError  *ReportProblem `json:"lastError,omitempty"`
	NextPeriod string         `json:"nextPeriod,omitempty"`
	NextTime   time.Time      `json:"nextTime,omitzero"` // when NextPeriod is sent or tried again

	// Warnings names the exclusions that match no device. Only the response to a change has them.
	Warnings []string `json:"warnings,omitempty"`
}

// ReportProblem describes what went wrong in the latest attempt to send a report.
type ReportProblem struct {
	Time    time.Time `json:"time"`
	Message string    `json:"message"`
}

// ReportChange is the body of a request that creates or changes a report. A nil field keeps its value or its default.
type ReportChange struct {
	Name     string   `json:"name,omitempty"`
	Type     *string  `json:"type,omitempty"`
	Query    *string  `json:"query,omitempty"`
	Every    *string  `json:"every,omitempty"`
	After    *string  `json:"after,omitempty"`
	TimeZone *string  `json:"timeZone,omitempty"`
	Format   *string  `json:"format,omitempty"`
	To       []string `json:"to,omitempty"`
	Paused   *bool    `json:"paused,omitempty"`

	IncludeUnknown *bool `json:"includeUnknown,omitempty"`

	// The remaining fields are ignored. They allow a client to send back a Report that it has read.
	PauseReason json.RawMessage `json:"pauseReason,omitempty"`
	State       json.RawMessage `json:"state,omitempty"`
	LastPeriod  json.RawMessage `json:"lastPeriod,omitempty"`
	LastSent    json.RawMessage `json:"lastSent,omitempty"`
	LastError   json.RawMessage `json:"lastError,omitempty"`
	NextPeriod  json.RawMessage `json:"nextPeriod,omitempty"`
	NextTime    json.RawMessage `json:"nextTime,omitempty"`
	Warnings    json.RawMessage `json:"warnings,omitempty"`
}

// Filter returns the search filter that the change sets, or "" if it sets none.
func (c *ReportChange) Filter() string {
	if c.Query == nil {
		return ""
	}
	return FilterOf(*c.Query)
}

// SendRequest is the body of a request that sends a report immediately.
type SendRequest struct {
	Period string `json:"period,omitempty"` // by default, the latest period that is due
}

// ReportSent describes an email that the SMTP server has accepted for at least one recipient.
type ReportSent struct {
	Period   string `json:"period"`
	Attached bool   `json:"attached"`          // false if the email has a link instead of the file
	Warning  string `json:"warning,omitempty"` // names rejected recipients, or says why the file was rejected
}
