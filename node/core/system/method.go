package system

import (
	"context"
	"net/netip"

	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// NodeIn returns a principal with all permissions, for changes that the node itself makes in a tenant.
// It also accepts the empty tenant name, which stored records use for the management tenant.
func NodeIn(tenant string) *access.Principal {
	return &access.Principal{Tenant: access.Named(tenant), Home: access.Management, User: "node", Permissions: access.AllPermissions}
}

// Caller is the JSON form in which an access.Principal is sent between nodes.
type Caller struct {
	Tenant      string     `json:"tenant"`
	Home        string     `json:"home"`
	User        string     `json:"user"`
	Permissions uint64     `json:"permissions"`
	Token       uint64     `json:"token,omitempty"`
	Source      netip.Addr `json:"source"`
}

// CallerOf converts a principal to the form that is sent between nodes. It returns nil for a nil
// principal, which represents the node itself.
func CallerOf(p *access.Principal) *Caller {
	if p == nil {
		return nil
	}
	return &Caller{p.Tenant, p.Home, p.User, uint64(p.Permissions), uint64(p.Token), p.Source}
}

// Principal converts a Caller received from another node back to an access.Principal. It returns nil if
// c is nil.
func (c *Caller) Principal() *access.Principal {
	if c == nil {
		return nil
	}
	return &access.Principal{
		Tenant: c.Tenant, Home: c.Home, User: c.User, Permissions: access.Permissions(c.Permissions), Token: access.TokenID(c.Token), Source: c.Source,
	}
}

// Args holds the arguments of a [Method]. The field By is the user who makes the change, or nil if a node
// makes it. The field Want describes the requested change.
type Args[W any] struct {
	By   *Caller `json:"by,omitempty"`
	Want W       `json:"want"`
}

// Shard implements owner.Args. It always returns the system group.
func (Args[W]) Shard(*nodeenv.Base) ids.Shard { return ids.System }

// Result holds the return value of a Method, together with the Mark (audit log position) that a node's
// replica must reach before the change is visible there.
type Result[R any] struct {
	Result R    `json:"result"`
	Mark   Mark `json:"mark,omitempty"`
}

// Service is implemented by the services whose methods change the system group.
type Service[S any] interface {
	owner.Service[S]
	System() *Group
}

// Method is a remote procedure that changes the system group and runs on the group's leader. W is the
// request type, and R is the result type.
type Method[S Service[S], W, R any] struct {
	remote *owner.Method[S, Args[W], Result[R]]
}

// NewMethod declares a Method that runs on the system group's leader; see owner.New for the parameters.
// Pass owner.Once for a method that creates something or checks a secret, because such a method is not
// safe to retry.
func NewMethod[S Service[S], W, R any](name string, tries owner.Tries, run func(s S, ctx context.Context, at owner.Here, by *access.Principal, w *W) (R, error)) *Method[S, W, R] {
	return &Method[S, W, R]{owner.New(name, tries, func(s S, ctx context.Context, at owner.Here, a *Args[W]) (got Result[R], err error) {
		by := a.By.Principal()
		got.Result, err = run(s, ctx, at, by, &a.Want)
		if err == nil && by != nil {
			got.Mark, err = s.System().Mark(by)
		}
		return got, err
	})}
}

// NewVoidMethod declares a Method that returns only an error. See NewMethod for the parameters.
func NewVoidMethod[S Service[S], W any](name string, tries owner.Tries, run func(s S, ctx context.Context, at owner.Here, by *access.Principal, w *W) error) *Method[S, W, owner.Nothing] {
	return NewMethod(name, tries, func(s S, ctx context.Context, at owner.Here, by *access.Principal, w *W) (owner.Nothing, error) {
		return owner.Nothing{}, run(s, ctx, at, by, w)
	})
}

// Call runs the method on the system group's leader, waits for the change to be replicated to this
// node, and returns the method's result. by is the acting user, or nil if the node itself makes the
// change.
func (m *Method[S, W, R]) Call(ctx context.Context, s S, by *access.Principal, w W) (R, error) {
	got, err := m.remote.Call(ctx, s, Args[W]{CallerOf(by), w})
	if err == nil {
		s.System().Await(ctx, got.Mark)
	}
	return got.Result, err
}

// Do runs the method on the system group's leader, like Call, and discards the result.
func (m *Method[S, W, R]) Do(ctx context.Context, s S, by *access.Principal, w W) error {
	_, err := m.Call(ctx, s, by, w)
	return err
}
