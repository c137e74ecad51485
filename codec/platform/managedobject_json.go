package platform

import (
	"time"

	"dormouse/codec/lwm2m"
)

// ManagedObjectJSON is a managed object as the API shows it. API users can overwrite its JSON fields with
// values of any type. If a JSON field has an unexpected type, the corresponding struct field is empty, and
// the raw JSON is available in Members.
type ManagedObjectJSON struct {
	ID           string           `json:"id"`
	Name         string           `json:"name"`
	Type         string           `json:"type"`
	Endpoint     string           `json:"lwm2mEndpoint"` // the endpoint name; "" if the object is no LwM2M device
	Created      time.Time        `json:"creationTime"`
	Registration Registration     `json:"c8y_LwM2MRegistration"`
	Hardware     Hardware         `json:"c8y_Hardware"`
	Firmware     Firmware         `json:"c8y_Firmware"`           // empty if the server does not know the firmware
	Alarms       map[string]int64 `json:"c8y_ActiveAlarmsStatus"` // the number of active alarms by severity
	EndDevice    *EndDevice       `json:"dormouse_EndDevice"`     // nil unless the device is behind a gateway

	Self         string            `json:"self,omitempty"`
	Owner        string            `json:"owner,omitempty"`
	Updated      time.Time         `json:"lastUpdated,omitzero"`
	Availability Availability      `json:"c8y_Availability,omitzero"`
	Connection   ConnectionStatus  `json:"c8y_Connection,omitzero"`
	Attributes   map[string]string `json:"dormouse_Attributes,omitempty"`
	GroupQuery   string            `json:"c8y_DeviceQueryString,omitempty"` // the query that defines a dynamic group

	ChildDevices    ReferenceList `json:"childDevices,omitzero"`
	ChildAssets     ReferenceList `json:"childAssets,omitzero"`
	ChildAdditions  ReferenceList `json:"childAdditions,omitzero"`
	DeviceParents   ReferenceList `json:"deviceParents,omitzero"`
	AssetParents    ReferenceList `json:"assetParents,omitzero"`
	AdditionParents ReferenceList `json:"additionParents,omitzero"`

	// Members holds all fields of the JSON object, including those that have no struct field above.
	Members Members `json:"-"`
}

// UnmarshalJSON implements json.Unmarshaler.
func (d *ManagedObjectJSON) UnmarshalJSON(text []byte) error {
	return DecodeObject(text, d, &d.Members)
}

// Hardware holds the manufacturer, model and version information that a device reports in the LwM2M
// Device object (3).
type Hardware struct {
	Manufacturer string `json:"manufacturer"`
	Model        string `json:"model"`
	SerialNumber string `json:"serialNumber"`
	Revision     string `json:"revision"` // the firmware version, /3/0/3
}

// Firmware names the firmware that a device runs.
type Firmware struct {
	Name    string `json:"name"`
	Version string `json:"version"`
}

// Registration is the state of a device's LwM2M registration.
type Registration struct {
	Registered   bool          `json:"registered"`
	Suspended    bool          `json:"suspended"`
	Version      string        `json:"lwm2mVersion"`
	Lifetime     int64         `json:"lifetime"` // in seconds
	QueueMode    bool          `json:"queueMode"`
	Address      string        `json:"address"`      // IP address and port
	SecurityMode string        `json:"securityMode"` // such as NO_SEC or PSK
	LastUpdate   time.Time     `json:"lastUpdate,omitzero"`
	NextContact  time.Time     `json:"nextContactExpected,omitzero"`
	Objects      []string      `json:"objects"` // such as /3/0
	Observations []Observation `json:"observations"`

	InServiceSince time.Time `json:"inServiceSince,omitzero"` // zero unless the device replaces another one
	ReplacedAt     time.Time `json:"replacedAt,omitzero"`     // zero unless the device has been replaced

	Disconnected Disconnection  `json:"disconnected,omitempty"` // why the server cannot reach the registered device
	RootPath     string         `json:"rootPath,omitempty"`
	Formats      []lwm2m.Format `json:"contentFormats,omitempty"`
}

// An Observation is a subscription of the server to values of a device.
type Observation struct {
	Paths     []string  `json:"paths"`
	Composite bool      `json:"composite"`
	Since     time.Time `json:"since,omitzero"`
	Pending   bool      `json:"pending"` // the device has not confirmed the observation yet, or Quiet is set
	// Quiet is true if the device may have lost the observation, because no notification has arrived
	// since a DTLS handshake, or for twice the observation's pmax. The server renews such an
	// observation.
	Quiet bool `json:"quiet"`
}

// EndDevice identifies a device behind a gateway (LwM2M object 25). The endpoint name of such a device
// consists of the gateway's endpoint name, a slash and the Device ID.
type EndDevice struct {
	Gateway  string `json:"gateway"`  // the ID of the gateway
	DeviceID string `json:"deviceId"` // /25/x/0, which is unique only within the gateway
	Prefix   string `json:"prefix"`   // /25/x/1; "" if the end device has left
}

// Availability says whether a device contacts the server as expected.
type Availability struct {
	Status      string    `json:"status"`
	LastMessage time.Time `json:"lastMessage,omitzero"`
}

// ConnectionStatus says whether a device is CONNECTED or DISCONNECTED.
type ConnectionStatus struct {
	Status string `json:"status"`
}

// A ReferenceList holds the first children or parents of a managed object in one relation.
type ReferenceList struct {
	Self       string                `json:"self"`
	Count      int64                 `json:"count,omitempty"` // the number of all children; present only on request
	References []ReferenceTo[Source] `json:"references"`
}

// ReferenceTo links to a child or a parent. T is Source within a managed object and in the request that adds a child, and
// ManagedObjectJSON in the list of a relation.
type ReferenceTo[T any] struct {
	Object T      `json:"managedObject"`
	Self   string `json:"self,omitempty"`
}

// NewChildren is the request that adds several children at once.
type NewChildren struct {
	References []ReferenceTo[Source] `json:"references"`
}

// ObjectChangeJSON is the request that creates or changes a managed object. Omitted fields keep their values.
type ObjectChangeJSON struct {
	Type    *string `json:"type,omitempty"`
	Name    *string `json:"name,omitempty"`
	Owner   *string `json:"owner,omitempty"`
	Members Members `json:"-"` // the fragments; null removes one
}

// UnmarshalJSON implements json.Unmarshaler.
func (c *ObjectChangeJSON) UnmarshalJSON(text []byte) error { return DecodeObject(text, c, &c.Members) }

// MarshalJSON implements json.Marshaler.
func (c ObjectChangeJSON) MarshalJSON() ([]byte, error) {
	type fields ObjectChangeJSON
	return EncodeObject(fields(c), c.Members)
}
