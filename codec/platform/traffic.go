package platform

// TrafficPath is the route that ranks devices by their traffic.
const TrafficPath = DevicesPath + "/traffic"

// Traffic is what a device has exchanged with the server in one calendar month, in UTC.
type Traffic struct {
	Month               string `json:"month"` // such as 2027-01
	BytesFromDevice     int64  `json:"bytesFromDevice"`
	BytesToDevice       int64  `json:"bytesToDevice"`
	DatagramsFromDevice int64  `json:"datagramsFromDevice"`
	DatagramsToDevice   int64  `json:"datagramsToDevice"`
	Handshakes          int64  `json:"handshakes"`
	Registers           int64  `json:"registers"`
	Retransmissions     int64  `json:"retransmissions"`
}

// RecentTraffic holds the traffic of the two months that the server keeps.
type RecentTraffic struct {
	ThisMonth Traffic `json:"thisMonth"`
	LastMonth Traffic `json:"lastMonth"`
}
