package app

import (
	"context"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/service/pki/est"
)

// newEST creates the EST (Enrollment over Secure Transport) server, and returns its entry in the node's list
// of services. EST requests arrive through the devices' DTLS sessions.
func (a *App) newEST() serviceEntry {
	registrar := &est.Registrar{Trust: a.trust, Validity: a.config.ESTValidity, Servers: a.serverCertificates.Stored, Record: func(ctx context.Context, tenant string, e platform.Event) error {
		_, err := a.telemetry.In(tenant).CreateEvent(ctx, e)
		return err
	}}
	server := est.NewServer(registrar, func(to ids.Endpoint, answer *endpoint.ESTAnswer) {
		_ = a.shell.Post(to, answer) // if this fails, the device repeats its request
	}, a.logger)
	a.env.EST = server.Enqueue
	return serviceEntry{Name: "EST", Run: server.Run}
}
