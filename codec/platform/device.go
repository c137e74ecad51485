package platform

import "cmp"

const (
	// RegistrationsPath is where operators register devices (platform 19).
	// PostOperationsPath is what runs on each device after a full registration.
	PostOperationsPath = "/service/lwm2m-agent/postOperations"

	RegistrationsPath = "/service/lwm2m-agent/deviceRegistration"
	// Registrations is the name of their list.
	Registrations = "deviceRegistrations"
	// DevicesPath is where there is what devices alone have.
	DevicesPath = "/service/lwm2m-agent/devices"
	// CommandsPath is how commands are written, and checked.
	CommandsPath = "/service/lwm2m-agent/commands"
	// RefusalsPath is which devices were refused.
	RefusalsPath = "/service/lwm2m-agent/refusals"
)

// RegistrationAddress is where the registration of a device is, by the name of its endpoint
// or the ID of its managed object.
func RegistrationAddress(device string) string { return RegistrationsPath + "/" + segment(device) }

// DeviceAddress is where a part of a device is, likewise.
func DeviceAddress(device, part string) string {
	return DevicesPath + "/" + segment(device) + "/" + part
}

// Suspension is the body that suspends a device or resumes it.
type Suspension struct {
	Suspended bool `json:"suspended"`
}

// RecordingChange is the request that starts or stops the recording of a device's messages.
type RecordingChange struct {
	On bool `json:"recording"`
}

// ParseSuspension reads {"suspended": true}.
func ParseSuspension(body []byte) (s Suspension, err error) {
	s.Suspended, err = parseSwitch(body, "suspended")
	return s, err
}

// ParseRecording reads {"recording":true}.
// It ignores the generated fields of a page of messages, so that a client can send back what it has read.
func ParseRecording(body []byte) (on bool, err error) {
	return parseSwitch(body, "recording", "waits", "until", "since", "next", "messages")
}

// parseSwitch reads a body whose only member, apart from the generated ones, is true or false.
func parseSwitch(body []byte, name string, generated ...string) (on bool, err error) {
	r := newReader(body)
	r.require(name, r.flag(name) != nil)
	on = r.bool(name)
	return on, cmp.Or(r.err, r.fragments.Without(generated...).Only(name))
}

// Move is the request that moves a device to another tenant, and its response.
type Move struct {
	Tenant string `json:"tenant"`
}

// ParseMove reads {"tenant": "t1"}, the tenant that a device goes to.
func ParseMove(body []byte) (tenant string, err error) {
	f, err := ParseFragments(body)
	if err == nil {
		tenant, err = f.Text("tenant")
	}
	if err == nil && tenant == "" {
		err = wrongShape("the field tenant is missing")
	}
	return tenant, cmp.Or(err, f.Only("tenant"))
}
