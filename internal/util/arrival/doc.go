// Package arrival asks the Linux kernel when it received a datagram. A datagram waits in the socket's buffer for long if
// the process was stopped, and must then not pass for a new one.
package arrival
