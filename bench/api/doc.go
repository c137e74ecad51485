// Package api asks a server's HTTP API what drivers of devices need to know.
//
// The code in provision*.go tells a server the credentials of devices before they come,
// through its API.
package api
