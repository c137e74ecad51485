package system

import (
	"context"
	"net/netip"

	"dormouse/actors/access"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/node/owner"
)

// NodeIn returns the node itself as the author of a change in a tenant. The empty name, which records
// have for management, will do too.
func NodeIn(tenant string) *access.Principal {
	return &access.Principal{Tenant: access.Named(tenant), Home: access.Management, User: "node", Permissions: access.AllPermissions}
}

// Caller is an access.Principal as it is sent between nodes.
type Caller struct {
	Tenant      string     `json:"tenant"`
	Home        string     `json:"home"`
	User        string     `json:"user"`
	Permissions uint64     `json:"permissions"`
	Token       uint64     `json:"token,omitempty"`
	Source      netip.Addr `json:"source"`
}

// CallerOf converts a principal. Nil, which stands for the node itself, stays nil.
func CallerOf(p *access.Principal) *Caller {
	if p == nil {
		return nil
	}
	return &Caller{p.Tenant, p.Home, p.User, uint64(p.Permissions), uint64(p.Token), p.Source}
}

// Principal converts a Caller back. Nil stays nil.
func (c *Caller) Principal() *access.Principal {
	if c == nil {
		return nil
	}
	return &access.Principal{
		Tenant: c.Tenant, Home: c.Home, User: c.User, Permissions: access.Permissions(c.Permissions), Token: access.TokenID(c.Token), Source: c.Source,
	}
}

// Args are the arguments of a Method: who makes the change, and what it is. By is nil if a node makes
// it.
type Args[W any] struct {
	By   *Caller `json:"by,omitempty"`
	Want W       `json:"want"`
}

// Shard implements owner.Args.
func (Args[W]) Shard(*endpoint.Env) ids.Shard { return ids.System }

// Result is the result of a Method, with the Mark that a node must reach to see the change.
type Result[R any] struct {
	Result R    `json:"result"`
	Mark   Mark `json:"mark,omitempty"`
}

// Service is implemented by the services whose methods change the system group.
type Service[S any] interface {
	owner.Service[S]
	System() *Group
}

// Method is a call that changes the system group. W is the type of its request, and R that of its
// result.
type Method[S Service[S], W, R any] struct {
	remote *owner.Method[S, Args[W], Result[R]]
}

// NewMethod declares a method, as owner.New does. Pass owner.Once for a method that creates something
// or checks a secret, because it is not safe to repeat.
func NewMethod[S Service[S], W, R any](name string, tries owner.Tries, run func(s S, ctx context.Context, at owner.Here, by *access.Principal, w *W) (R, error)) *Method[S, W, R] {
	return &Method[S, W, R]{owner.New(name, tries, func(s S, ctx context.Context, at owner.Here, a *Args[W]) (got Result[R], err error) {
		by := a.By.Principal()
		if got.Result, err = run(s, ctx, at, by, &a.Want); err == nil && by != nil {
			got.Mark, err = s.System().Mark(by)
		}
		return got, err
	})}
}

// NewVoidMethod declares a method without a result.
func NewVoidMethod[S Service[S], W any](name string, tries owner.Tries, run func(s S, ctx context.Context, at owner.Here, by *access.Principal, w *W) error) *Method[S, W, owner.Nothing] {
	return NewMethod(name, tries, func(s S, ctx context.Context, at owner.Here, by *access.Principal, w *W) (owner.Nothing, error) {
		return owner.Nothing{}, run(s, ctx, at, by, w)
	})
}

// Call makes the change on the group's leader, and waits for it to reach this node. by is nil if the
// node itself makes the change.
func (m *Method[S, W, R]) Call(ctx context.Context, s S, by *access.Principal, w W) (R, error) {
	got, err := m.remote.Call(ctx, s, Args[W]{CallerOf(by), w})
	if err == nil {
		s.System().Await(ctx, got.Mark)
	}
	return got.Result, err
}

// Do is Call without the result.
func (m *Method[S, W, R]) Do(ctx context.Context, s S, by *access.Principal, w W) error {
	_, err := m.Call(ctx, s, by, w)
	return err
}
