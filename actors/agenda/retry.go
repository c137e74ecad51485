package agenda

import "time"

// An always-on device may miss a request, for example because its network was down for a minute. The server retries
// without waiting for a message from the device, because the device may send nothing for a day. The pause before a
// retry grows with the device's silence, between these two limits.
const (
	minRetryPause = time.Minute
	MaxRetryPause = time.Hour
)

// RetryPause returns how long the server waits before it asks a device again that has been silent for the given time.
func RetryPause(silence time.Duration) time.Duration {
	return min(max(silence, minRetryPause), MaxRetryPause)
}
