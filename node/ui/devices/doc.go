// Package devices has the pages on which users find and inspect devices.
//
// For the fleet, these are the device list with its columns and groups, the map, the search field at the top of
// every page, and the links that identify a device by its endpoint name. For one device, they are the tabs for its
// end devices, events, location, attributes and messages, and the pages that replace and delete it.
package devices
