package platform

// Rhythm is the API's description of a device's check-in pattern: its state, its recent activity and
// its next expected check-in. Unknown values are omitted.
type Rhythm struct {
	State       string        `json:"state"`
	Since       Timestamp     `json:"since,omitzero"`       // when the state began
	LastContact Timestamp     `json:"lastContact,omitzero"` // the time of the device's last message
	AwakeUntil  Timestamp     `json:"awakeUntil,omitzero"`  // when the device stops listening unless it sends again
	Next        Timestamp     `json:"next,omitzero"`        // the estimated time of the next check-in
	Regular     *bool         `json:"regular,omitempty"`    // whether the intervals are similar; nil if too few check-ins are known
	Usual       int64         `json:"usual,omitempty"`      // the usual interval between check-ins, in seconds
	LostAt      Timestamp     `json:"lostAt,omitzero"`      // when the device becomes lost unless it sends a message
	Hours       []CheckInHour `json:"hours,omitempty"`
	Waiting     int           `json:"waiting"`              // the number of the device's unfinished operations
	Connection  *Connection   `json:"connection,omitempty"` // nil if the device has never connected, or is behind a gateway

	// SleepAssumed is set in the state "asleep" if the device has announced no sleep, so that it may also be broken.
	SleepAssumed bool `json:"sleepAssumed,omitempty"`
}

// CheckInHour says whether a device was heard in the clock hour that begins at From.
type CheckInHour struct {
	From  Timestamp `json:"from"`
	Heard bool      `json:"heard"`
}
