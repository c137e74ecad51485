package gateway

import "dormouse/codec/ids"

// EndpointsNamed returns all endpoint IDs that a device with the given endpoint name could have. There may be
// several, because a device behind a gateway is named GATEWAY/DEVICE-ID and both parts may contain slashes.
// Each way of splitting the name yields one candidate ID.
func EndpointsNamed(k ids.Key, n ids.Shards, name string) []ids.Endpoint {
	const longest = 1024 + 1 + 255 // a gateway's endpoint name, a slash and a Device ID
	list := []ids.Endpoint{k.Endpoint(name)}
	for i := 0; i < len(name) && len(name) <= longest; i++ {
		if name[i] == '/' {
			list = append(list, k.EndDevice(n, k.Endpoint(name[:i]), name[i+1:]))
		}
	}
	return list
}
