// Package messagelog reads the recorded messages of a device, and formats them as rows of a list.
package messagelog
