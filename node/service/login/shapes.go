package login

import (
	"encoding/json"
	"time"

	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// The shapes of changes in the system group. Secrets are texts here, for their own type
// travels as "[secret]"; so no shape is ever logged.

type newUserShape struct {
	access.NewUser
	Clear string `json:"password,omitempty"`
}

type userChangeShape struct {
	User     string `json:"user"`
	Revision uint64 `json:"revision,omitempty"`
	access.UserChange
	Clear *string `json:"password,omitempty"`
}

type tenantChangeShape struct {
	ID       string `json:"id"`
	Revision uint64 `json:"revision,omitempty"`
	access.TenantChange
	Becomes *byte `json:"status,omitempty"`
}

// namedShape is the JSON argument of a call between nodes that identifies a user or a tenant by name.
type namedShape struct {
	Name     string `json:"name"`
	Revision uint64 `json:"revision,omitempty"`
}

type passwordShape struct {
	Old string `json:"old"`
	New string `json:"new"`
	// Session is the one that goes on, 0 for none.
	Session uint64 `json:"session,omitempty"`
}

type newTokenShape struct {
	Label   string    `json:"label,omitempty"`
	Scope   uint64    `json:"scope"` // with access.SessionScope for a session
	Expires time.Time `json:"expires"`
}

type upgradeShape struct {
	Tenant string `json:"tenant"`
	User   string `json:"user"`
	Before string `json:"before"`
	After  string `json:"after"`
}

// lockShape is the JSON argument of a call between nodes that sets or removes a login lockout. Count is the
// counter of failed logins, in its binary storage encoding.
type lockShape struct {
	Subject []byte `json:"subject"`
	Count   []byte `json:"count,omitempty"`
}

func (l *lockShape) subject() (s access.Subject) {
	copy(s[:], l.Subject)
	return s
}

type deedShape struct {
	By       *system.Caller  `json:"by"`
	Activity string          `json:"activity"`
	What     string          `json:"what"`
	Before   json.RawMessage `json:"before,omitempty"`
	After    json.RawMessage `json:"after,omitempty"`
}

func shapeOfDeeds(list []access.Deed) []deedShape {
	shapes := make([]deedShape, len(list))
	for i, d := range list {
		shapes[i] = deedShape{system.CallerOf(&d.By), d.Activity, d.What, access.Shown(d.Before), access.Shown(d.After)}
	}
	return shapes
}

func (d *deedShape) deed() access.Deed {
	deed := access.Deed{Record: access.Record{Activity: d.Activity, What: d.What}}
	if d.By != nil {
		deed.By = *d.By.Principal()
	}
	if d.Before != nil {
		deed.Before = d.Before
	}
	if d.After != nil {
		deed.After = d.After
	}
	return deed
}

// recordShape carries a tenant, a user or a token between nodes as JSON. Record holds the binary storage
// encoding, and the fields Tenant, Name and Token form the record's key.
type recordShape struct {
	Tenant string `json:"tenant,omitempty"`
	Name   string `json:"name,omitempty"`
	Token  uint64 `json:"token,omitempty"`
	Record []byte `json:"record"`
	Text   string `json:"text,omitempty"` // of a new token
}

func shapeOfUser(u *access.User) recordShape {
	return recordShape{Tenant: u.Tenant, Name: u.Name, Record: u.Append(nil)}
}

func shapeOfTenant(t *access.Tenant) recordShape {
	return recordShape{Tenant: t.ID, Record: t.Append(nil)}
}

func shapeOfToken(t *access.Token, text access.Secret) recordShape {
	return recordShape{Token: uint64(t.ID), Record: t.Append(nil), Text: string(text)}
}

func (r *recordShape) user(err error) (access.User, error) {
	if err != nil {
		return access.User{}, err
	}
	return access.ParseUser(r.Tenant, r.Name, r.Record)
}

func (r *recordShape) tenant(err error) (access.Tenant, error) {
	if err != nil {
		return access.Tenant{}, err
	}
	return access.ParseTenant(r.Tenant, r.Record)
}

func (r *recordShape) token(err error) (access.Token, error) {
	if err != nil {
		return access.Token{}, err
	}
	return access.ParseToken(access.TokenID(r.Token), r.Record)
}
