package configfiles

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/client"
)

// Options names the folder and the server.
type Options struct {
	Dir     string
	Client  *client.Client
	Explain func(error) error // words an error of the Client for people
	Getenv  func(name string) string
	Note    func(sentence string) // receives remarks that do not stop the command
}

// session holds the state of one command.
type session struct {
	Options
	ctx      context.Context
	problems Problems
	warned   map[string]bool

	stored    map[string]map[string]*item // by the names of the kind and of the item
	remaining map[string][]*item          // the items of files, and those that pruning keeps, by kind

	// These fields describe what items can refer to. Planning adds the items that will be created.
	groups      groupIndex
	decoders    map[string]bool
	definitions map[devicetype.Key]*model.Object // uploaded by the tenant or inherited
	builtIn     map[devicetype.Key]*model.Object
	types       *devicetype.Set // caches the result of typeSet
}

func newSession(ctx context.Context, o Options) *session {
	return &session{
		Options: o, ctx: ctx, warned: map[string]bool{}, stored: map[string]map[string]*item{}, remaining: map[string][]*item{},
		decoders: map[string]bool{}, definitions: map[devicetype.Key]*model.Object{}, builtIn: map[devicetype.Key]*model.Object{},
	}
}

func (s *session) notef(format string, args ...any) { s.Note(fmt.Sprintf(format, args...)) }

// explain converts an error of the client, which may be nil, to a requestError.
func (s *session) explain(err error) error {
	if err == nil {
		return nil
	}
	failed := requestError{status: client.StatusCode(err), error: s.Explain(err)}
	if response, ok := errors.AsType[*client.Error](err); ok && len(response.FieldErrors()) > 0 {
		failed.field, failed.reason = response.FieldErrors()[0].Field, response.FieldErrors()[0].Reason
	}
	return failed
}

func (s *session) get(path string, result any) error {
	return s.explain(s.Client.Do(s.ctx, http.MethodGet, path, nil, result))
}

func (s *session) send(method, path string, body any) error {
	return s.explain(s.Client.Do(s.ctx, method, path, body, nil))
}

// list reads all pages of a collection.
func (s *session) list(path, field string, query url.Values) (all []object, err error) {
	for text, err := range client.List[json.RawMessage](s.ctx, s.Client, path, field, query) {
		if err != nil {
			return nil, s.explain(err)
		}
		all = append(all, toObject(text))
	}
	return all, nil
}

func (k *kind) pathOf(name string) string { return k.path + "/" + url.PathEscape(name) }

// loadDetails reads the items of a kind whose list has only summaries.
func loadDetails(s *session, k *kind) ([]object, error) {
	all, err := s.list(k.path, k.list, nil)
	if err != nil {
		return all, err
	}
	for i := range all {
		var text json.RawMessage
		err = s.get(k.pathOf(textOf(all[i]["name"])), &text)
		all[i] = toObject(text)
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

// load reads the server's items of a kind into s.stored.
func (s *session) load(k *kind) (err error) {
	var bodies []object
	if k.load != nil {
		bodies, err = k.load(s, k)
	} else {
		bodies, err = s.list(k.path, k.list, nil)
	}
	s.stored[k.name] = map[string]*item{}
	for i := 0; i < len(bodies) && err == nil; i++ {
		it := &item{kind: k, id: textOf(bodies[i]["id"])}
		it.body, err = k.canonical(bodies[i])
		if err == nil {
			it.refs, err = s.translate(k, it.body, toNames)
		}
		if err == nil {
			err = it.identify()
		}
		for _, path := range it.refs.literal {
			s.notef("The stored %s does not select the group %s, because only files may have the leading slash. "+
				"Applying its file corrects that.", it, path)
		}
		s.stored[k.name][it.name] = it
	}
	if err != nil {
		return fmt.Errorf("cannot read the server's %s: %w", k.name, err)
	}
	return nil
}

// canonical converts an item that the API shows. It rejects unknown fields, which saving the item would lose.
func (k *kind) canonical(body object) (object, error) {
	if k.fromAPI != nil {
		k.fromAPI(body)
	}
	for _, field := range strings.Fields(k.status) {
		delete(body, field)
	}
	for field := range body {
		if !slices.Contains(strings.Fields(k.fields), field) {
			return nil, fmt.Errorf("this program does not know the field %q: use the same release as the server", field)
		}
	}
	return body, nil
}

// check asks the server what a change would do.
func (s *session) check(r api.ConfigRequest) (result api.ConfigResult, err error) {
	err = s.explain(s.Client.Do(s.ctx, http.MethodPost, api.ConfigCheckPath, r, &result))
	return result, err
}

// checkSave lets the server validate an item's request, and takes the canonical body from the result.
func (s *session) checkSave(it *item) error {
	result, err := s.check(api.ConfigRequest{Kind: it.kind.name, Name: it.name, Item: encode(it.request)})
	it.secretsDiffer = result.SecretsDiffer
	it.loss = result.DataLoss
	if result.Item != nil {
		it.body, err = it.kind.canonical(toObject(result.Item))
	}
	return err
}

func (s *session) checkRemoval(stored *item) (string, error) {
	result, err := s.check(api.ConfigRequest{Kind: stored.kind.name, Name: stored.name, Remove: true})
	stored.loss = result.DataLoss
	return result.InUse[stored.name], err
}
