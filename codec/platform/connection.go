package platform

// Connection is the API's description of how a device connects to the server.
type Connection struct {
	// Transport is the transport that the device has used last.
	Transport Transport `json:"transport"`
	// ConnectionID says whether the device's last DTLS handshake agreed on a Connection ID. It is nil for other
	// transports, and if no handshake has been recorded.
	ConnectionID *bool         `json:"connectionId,omitempty"`
	Disconnected Disconnection `json:"disconnected,omitempty"`
	// Handshakes is nil if no handshake has been recorded.
	Handshakes *Handshakes    `json:"handshakes,omitempty"`
	Traffic    *RecentTraffic `json:"traffic,omitempty"`
	// RoundTripMillis is the estimated round-trip time of a device that takes more than 2 seconds, and otherwise 0.
	RoundTripMillis int64 `json:"roundTripMillis,omitempty"`
}

// Transport names a protocol that carries CoAP.
type Transport string

// The transports over which a device can connect.
const (
	TransportUDP  Transport = "UDP"
	TransportDTLS Transport = "DTLS"
	TransportTCP  Transport = "TCP"
	TransportTLS  Transport = "TLS"
)

// Disconnection says why the server has no way to reach a registered device, even if the device is awake. It is empty
// if there is such a way.
type Disconnection string

// The causes of a Disconnection.
const (
	ConnectionClosed Disconnection = "connectionClosed" // the device's TCP or TLS connection has closed
	AddressTaken     Disconnection = "addressTaken"     // another device has registered from the device's address
	AddressDropped   Disconnection = "addressDropped"   // the restore of a backup has discarded the device's address
)

// Handshakes counts the handshakes in a device's recent wake-ups.
type Handshakes struct {
	Full    int `json:"full"`
	Resumed int `json:"resumed"`
	// WakeUps is the number of wake-ups that the counts cover. Those without a handshake are estimated.
	WakeUps int `json:"wakeUps"`
	// MostlyFull means that the device makes a full handshake on more than half of its wake-ups.
	MostlyFull bool `json:"mostlyFull"`
}
