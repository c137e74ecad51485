// Package autoobserve decides which observations the server creates on a device to cover the resources
// that the device type marks for automatic observation.
//
// Plan is a pure function of the marked resources and of the device's History of rejected requests. It
// covers several resources with one observation where possible, splits an observation that the device
// rejects, and merges observations when the device has no capacity for more. Explain reports the
// outcome for each marked resource. The device's endpoint sends the requests and records each response
// in the History.
//
// Small clients have limits that they do not announce. Zephyr and Anjay Lite support ten observations,
// and respond to the next one with 5.00. Zephyr also responds with 5.00 if the values do not fit into
// 30 records. Other clients can only observe single resources.
package autoobserve
