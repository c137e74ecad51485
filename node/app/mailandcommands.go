package app

import (
	"net/http"
	"sync"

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
