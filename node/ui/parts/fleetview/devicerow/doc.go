// Package devicerow formats a device as a row of a list, with its state, its recent check-ins and its
// most severe alarm.
package devicerow
