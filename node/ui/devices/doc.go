// Package devices has the device list with its columns and groups, and the map. It also has the tabs
// of a device for its end devices, events, location, attributes and messages, and the pages that replace and delete a device.
//
// The code in search*.go serves the search field at the top of every page, and the links that identify a device
// by its endpoint name.
package devices
