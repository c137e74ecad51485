// Package server runs dormouse nodes as separate processes, and observes them from outside.
//
// [Start] starts one [Process] on free addresses. The process can be killed, and started again on the same data. Its
// use of resources is read from /proc, which only Linux provides. [StartNodes] starts a cluster on the loopback
// interface, and [Nodes] asks the cluster about its own state.
//
// The package relies only on the server's flags, its HTTP API including /metrics, and its responses to CoAP.
package server
