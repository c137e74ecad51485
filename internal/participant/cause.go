package participant

// Cause is a code for why a device is silent, has failed or was taken out. Devices are counted by
// it, so it holds no time, version or other text of a device.
type Cause string

// Why a device is bad.
const (
	Silence Cause = "silent"   // the return of the device corrects it
	Network Cause = "result-4" // the connection broke during the download
	Refused Cause = "refused"  // the server could not make the operation for this device
)

// Why a device was taken out.
const (
	Unfit    Cause = "unfit"
	Excluded Cause = "excluded"
	Taken    Cause = "taken" // by a newer campaign or a single update
	Stopped  Cause = "stopped"
	Deleted  Cause = "deleted"
	Moved    Cause = "moved"
	Left     Cause = "left" // a dynamic target
)

var causeTexts = map[Cause]struct{ text, advice string }{
	Silence:  {"Not heard since the change", "Visit a device, or cycle its power. A device that returns gets its verdict."},
	Network:  {"The connection broke during the download", "Check the signal, and that devices can reach the download port."},
	Refused:  {"The operation could not be made", "Read the reason of one of the devices."},
	Unfit:    {"Does not meet the requirements", ""},
	Excluded: {"Excluded", ""},
	Taken:    {"Taken by a newer campaign or update", ""},
	Stopped:  {"The campaign was stopped", ""},
	Deleted:  {"Deleted", ""},
	Moved:    {"Moved to another tenant", ""},
	Left:     {"No longer among the targets", ""},
}

// Text says the cause in plain words, without a full stop. advice is a sentence, or "".
func (c Cause) Text() (text, advice string) {
	if t, known := causeTexts[c]; known {
		return t.text, t.advice
	}
	return string(c), ""
}
