package ids

// EndDevice hashes the Device ID of an end device with its gateway. The result lies in the gateway's
// shard. No endpoint has the name that is hashed: names are UTF-8.
func (k Key) EndDevice(n Shards, gateway Endpoint, deviceID string) Endpoint {
	hash := k.Endpoint(string(gateway.Append([]byte("\xffend device "))) + deviceID)
	return Endpoint(n.HandleIn(n.Of(gateway), hash.Handle()))<<32 | hash&(1<<32-1)
}
