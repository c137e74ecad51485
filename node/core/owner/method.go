package owner

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/node/api"
)

// Method is a remote procedure that runs on the leader of one shard. Its name, its arguments A and its
// result R are sent between nodes as JSON, so they must stay compatible with earlier releases
// (docs/formats/calls.md).
type Method[S Service[S], A Args, R any] struct {
	name  string
	tries Tries
	run   func(s S, ctx context.Context, at Here, a *A) (R, error)
}

// Service is implemented by the receiver types of Methods. Each service value acts on behalf of one
// tenant.
type Service[S any] interface {
	// Door returns the request router for the service's methods, and the name under which the service's
	// tenant is stored.
	Door() (d *Door, tenant string)
	// In returns the same service, acting on behalf of the given tenant.
	In(tenant string) S
}

// Args is implemented by the argument type of a Method. The arguments determine the shard on whose
// leader the method runs.
type Args interface {
	Shard(env *nodeenv.Base) ids.Shard
}

// InShard is the Args of a method whose caller chooses the shard. A method with further arguments embeds it.
type InShard struct {
	In ids.Shard `json:"shard"`
}

// In returns the arguments that select a shard.
func In(shard ids.Shard) InShard { return InShard{shard} }

// Shard implements Args.
func (a InShard) Shard(*nodeenv.Base) ids.Shard { return a.In }

// Tries is the retry policy of a Method. It specifies whether a call is retried when its outcome is
// unknown.
type Tries byte

const (
	Once  Tries = iota // never retry
	Keyed              // retry only if the arguments have an idempotency key; see Key
	Again              // always retry, because the method is idempotent
	Gone               // like Again, for a deletion: ErrNotFound from a retry counts as success
)

// Key is implemented by the arguments of a method with the Keyed retry policy. HasKey reports whether
// the arguments contain an idempotency key.
type Key interface{ HasKey() bool }

// allowsRepeat reports whether the retry policy allows a call with the arguments a to run a second
// time.
func (t Tries) allowsRepeat(a any) bool {
	if t == Keyed {
		k, ok := a.(Key)
		return ok && k.HasKey()
	}
	return t != Once
}

// Nothing is the empty result type of a Method that returns only an error.
type Nothing struct{}

// methods maps the name of each declared Method to the Method. It is filled during package
// initialization.
var methods = map[string]anyMethod{}

// Methods returns the sorted names of all declared methods.
func Methods() []string { return slices.Sorted(maps.Keys(methods)) }

// New declares a remote procedure with a unique name and a retry policy. Assign the result to a package-level
// variable. Each call executes the function run on the leader of the shard that the call's arguments select.
// New panics if the name is already in use.
func New[S Service[S], A Args, R any](name string, tries Tries, run func(s S, ctx context.Context, at Here, a *A) (R, error)) *Method[S, A, R] {
	if methods[name] != nil {
		panic("owner: there are two methods " + name)
	}
	m := &Method[S, A, R]{name, tries, run}
	methods[name] = m
	return m
}

// NewVoid declares a Method that returns only an error. See New for the parameters.
func NewVoid[S Service[S], A Args](name string, tries Tries, run func(s S, ctx context.Context, at Here, a *A) error) *Method[S, A, Nothing] {
	return New(name, tries, func(s S, ctx context.Context, at Here, a *A) (Nothing, error) { return Nothing{}, run(s, ctx, at, a) })
}

// methodRequest is the JSON that follows the version byte in a request of KindMethod.
type methodRequest struct {
	Method string          `json:"method"`
	Tenant string          `json:"tenant,omitempty"` // the name under which the tenant is stored
	Args   json.RawMessage `json:"args"`
}

// Encode appends the JSON encoding of v to dst. It does not escape HTML characters, so the text in
// json.RawMessage fields arrives unchanged.
func Encode(dst []byte, v any) ([]byte, error) {
	b := bytes.NewBuffer(dst)
	e := json.NewEncoder(b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return nil, fmt.Errorf("cannot encode a value of type %T: %w", v, err)
	}
	return b.Bytes(), nil
}

// hereKey is the context key for the Here (write handle) of the currently running method.
type hereKey struct{}

// Do runs the method on the leader of its shard, like Call, and discards the result.
func (m *Method[S, A, R]) Do(ctx context.Context, s S, a A) error {
	_, err := m.Call(ctx, s, a)
	return err
}

// Call runs the method on the leader of the shard that the arguments select, and returns the result. If
// Call is used from within another method that runs in the same shard, the method runs directly,
// without routing.
func (m *Method[S, A, R]) Call(ctx context.Context, s S, a A) (result R, err error) {
	d, tenant := s.Door()
	shard := a.Shard(&d.Env.Base)
	if here, ok := ctx.Value(hereKey{}).(Here); ok && here.door == d && here.shard == shard {
		return m.run(s, ctx, here, &a)
	}
	if !d.isShardOrSystem(shard) {
		return result, api.Refuse(api.ErrNotFound, "No item with this ID exists.")
	}
	noteCall(ctx)
	doubtful, err := d.Route(ctx, shard, Trip{
		Repeat: m.tries.allowsRepeat(a),
		Here: func(ctx context.Context) (err error) {
			result, err = m.runLocally(ctx, d, s, shard, &a)
			return err
		},
		There: func(ctx context.Context, to ids.Node) error {
			request, err := m.encodeRequest(tenant, a)
			if err != nil {
				return err
			}
			answer, err := d.Ask(ctx, to, KindMethod, request)
			if err == nil {
				var decoded R
				if err = json.Unmarshal(answer, &decoded); err != nil {
					err = fmt.Errorf("%w from node %s to %s: %w", ErrAnswer, to, m.name, err)
				}
				result = decoded
			}
			return err
		},
	})
	if m.tries == Gone && doubtful && errors.Is(err, api.ErrNotFound) {
		err = nil
	}
	return result, err
}

func (m *Method[S, A, R]) encodeRequest(tenant string, a A) ([]byte, error) {
	args, err := Encode(nil, a)
	if err != nil {
		return nil, err
	}
	return Encode([]byte{Version}, methodRequest{m.name, tenant, args})
}

// runLocally runs the method on this node, and stores the method's write handle in the context for
// nested calls. It returns an *Elsewhere error if the Door is not open yet.
func (m *Method[S, A, R]) runLocally(ctx context.Context, d *Door, s S, shard ids.Shard, a *A) (result R, err error) {
	open := d.targets.Load()
	if open == nil {
		return result, &Elsewhere{By: "this node, which is starting,"}
	}
	d.noteChange()
	here := Here{d, shard, open.gate}
	return m.run(s, context.WithValue(ctx, hereKey{}, here), here, a)
}

// anyMethod is the non-generic interface of a Method, which allows one map to hold methods of all
// types.
type anyMethod interface {
	serve(ctx context.Context, d *Door, tenant string, args, dst []byte) (ids.Shard, []byte, error)
	hasService(services []any) bool
}

func (m *Method[S, A, R]) hasService(services []any) bool {
	_, found := findService[S](services)
	return found
}

// Unserved returns the sorted names of the declared methods that none of the given services implements. Calls of such a
// method work within a node, but fail between nodes.
func Unserved(services ...any) []string {
	return slices.DeleteFunc(Methods(), func(name string) bool { return methods[name].hasService(services) })
}

// serve runs the method on behalf of another node, and appends the JSON result to dst. It also returns
// the method's shard, so that an error response can name that shard's leader.
func (m *Method[S, A, R]) serve(ctx context.Context, d *Door, tenant string, args, dst []byte) (ids.Shard, []byte, error) {
	var a A
	if err := json.Unmarshal(args, &a); err != nil {
		return 0, nil, RequestError("the request from another node has malformed arguments for the method " + m.name) // omit the cause, which might quote a secret
	}
	shard := a.Shard(&d.Env.Base)
	if !d.isShardOrSystem(shard) {
		return 0, nil, RequestError(m.name + " was called for a shard that does not exist")
	}
	if err := d.Leads(shard); err != nil {
		return shard, nil, err
	}
	s, found := findService[S](d.targets.Load().services)
	if !found {
		return shard, nil, fmt.Errorf("no service on this node implements %s", m.name)
	}
	result, err := m.runLocally(ctx, d, s.In(tenant), shard, &a)
	if err != nil {
		return shard, nil, err
	}
	answer, err := Encode(dst, result)
	return shard, answer, err
}

// findService returns the first service of type S in the list, searching recursively through services
// that have a Parts method. found is false if no service has that type.
func findService[S any](services []any) (s S, found bool) {
	for i := 0; i < len(services) && !found; i++ {
		s, found = services[i].(S)
		if whole, ok := services[i].(interface{ Parts() []any }); ok && !found {
			s, found = findService[S](whole.Parts())
		}
	}
	return s, found
}

// serveMethod handles a request of KindMethod from another node, by running the Method that the request
// names.
func (d *Door) serveMethod(ctx context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	var c methodRequest
	if err := json.Unmarshal(request, &c); err != nil {
		return 0, nil, RequestError("the method call from another node is malformed")
	}
	m := methods[c.Method]
	if m == nil {
		return 0, nil, RequestError(fmt.Sprintf("another node called the unknown method %.64q", c.Method))
	}
	return m.serve(ctx, d, c.Tenant, c.Args, dst)
}
