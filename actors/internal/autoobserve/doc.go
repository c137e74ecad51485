// Package autoobserve decides how the resources that a device type marks are observed on one
// device.
//
// Plan is a pure function of what is marked and of the device's History of refusals. It shares
// an observation among resources where it can. It splits one that the device refuses, and merges
// some when the device has no room for more. Explain says for each marked resource what came of
// that. The endpoint sends the requests, and tells the History of each answer.
//
// Small clients have bounds that they do not announce. Zephyr and Anjay Lite hold ten
// observations, and answer the next one with 5.00. Zephyr also answers 5.00 if the values do not
// fit into 30 records. Others observe single resources only.
package autoobserve
