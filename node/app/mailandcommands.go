package app

import (
	"context"
	"net/http"
	"sync"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
	"dormouse/node/admin"
	"dormouse/node/service/dataout/mail"
	"dormouse/node/service/dataout/subscriptions"
)

// mailServer returns the SMTP server that the node's settings configure, or nil if mail is disabled.
func (a *App) mailServer() (*mail.Server, error) {
	c := a.config.Mail
	if c.Server == "" || c.From == "" || len(c.Domains) == 0 {
		return nil, nil
	}
	s := &mail.Server{
		Address: c.Server, TLS: c.TLS, CAFile: c.CAFile, User: c.User, PasswordFile: c.PasswordFile, XOAUTH2: c.XOAUTH2,
		From: c.From, Domains: c.Domains, Period: c.Period, BaseURL: a.config.PublicURL,
	}
	return s, s.CheckFiles()
}

// deviceAttributes implements mail.AttributeReader. It reads the devices concurrently, so that a shard without a
// leader does not withhold the attributes of the other devices.
func (a *App) deviceAttributes(ctx context.Context, tenant string, devices []ids.Object) map[ids.Object]attributes.Set {
	objects := make(chan platform.ManagedObject, len(devices))
	for _, id := range devices {
		go func() {
			m, _ := a.fleet.In(tenant).Object(ctx, id) // a device that cannot be read has no attributes
			objects <- m
		}()
	}
	found := map[ids.Object]attributes.Set{}
	for range devices {
		select {
		case m := <-objects:
			found[m.ID] = attributes.Read(m.Fragments.Get(attributes.Fragment))
		case <-ctx.Done():
			return found
		}
	}
	return found
}

// commandsAPI returns the API through which commands received over MQTT are executed. It has its own
// HTTP handler, because the node may have no HTTP listener. The handler is built when the first command
// arrives after the node has started.
func (a *App) commandsAPI() *subscriptions.CommandAPI {
	handler := sync.OnceValue(func() http.Handler { return admin.NewHandler(a.apiOptions()) })
	return &subscriptions.CommandAPI{
		Login: a.access.LoginByToken, Admit: a.access.Admit,
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !a.serves.Load() {
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			handler().ServeHTTP(w, r)
		}),
	}
}
