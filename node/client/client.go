package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/endmark"
)

// Config holds the address of the node that a Client calls, and the credentials that it uses.
type Config struct {
	// URL is the address of any node of the cluster, such as http://127.0.0.1:8080.
	URL string
	// User is "tenant/name". It is sent with Password by basic authentication.
	User, Password string
	// Token is an API token. It takes precedence over User. If neither is set, the client sends no
	// credentials, and Transport may add them.
	Token string
	// Transport carries the requests. The default is http.DefaultTransport.
	Transport http.RoundTripper
}

// A Client calls the API of one node. It is safe for concurrent use.
type Client struct{ config Config }

// New returns a client. It checks the URL, but does not contact the node.
func New(c Config) (*Client, error) {
	u, err := url.Parse(c.URL)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || strings.ContainsAny(c.URL, "?#") {
		return nil, errors.New("the URL must look like http://127.0.0.1:8080, without credentials or a query")
	}
	c.URL = strings.TrimRight(c.URL, "/")
	if c.Transport == nil {
		c.Transport = http.DefaultTransport
	}
	return &Client{c}, nil
}

// Send sends a request and returns the response, whose body the caller must close. The path
// begins with a slash, is already escaped, and may have a query. Header and body may be nil.
// Accept and Content-Type default to JSON.
//
// If the status is 300 or more, Send returns an [*Error] and no response. Reading the body fails if the response
// was cut off, even if a proxy hides that.
func (c *Client) Send(ctx context.Context, method, path string, header http.Header, body io.Reader) (*http.Response, error) {
	if !strings.HasPrefix(path, "/") {
		return nil, fmt.Errorf("the path %q must begin with a slash", path)
	}
	r, err := http.NewRequestWithContext(ctx, method, c.config.URL+path, body)
	if err != nil {
		return nil, fmt.Errorf("cannot create the request %s %s: %w", method, path, err)
	}
	r.Header.Set("Accept", "application/json")
	r.Header.Set(endmark.Header, "true")
	if body != nil {
		r.Header.Set("Content-Type", "application/json")
	}
	if c.config.Token != "" {
		r.Header.Set("Authorization", "Bearer "+c.config.Token)
	} else if c.config.User != "" {
		r.SetBasicAuth(c.config.User, c.config.Password)
	}
	for _, code := range confirmedCodes(ctx) {
		r.Header.Add(platform.ConfirmHeader, code)
	}
	for name, values := range header {
		r.Header[http.CanonicalHeaderKey(name)] = values
	}
	guardPreview(r.Header)
	response, err := c.config.Transport.RoundTrip(r)
	if err != nil {
		return nil, fmt.Errorf("the request %s %s failed: %w", method, path, err)
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		defer response.Body.Close()
		return nil, readError(response)
	}
	endmark.Verify(response)
	return response, nil
}

// Do sends a request with body encoded as JSON, and decodes the JSON response into result. Both body
// and result may be nil. The path has the same form as for [Client.Send]. A response larger than 64 MiB
// is an error.
func (c *Client) Do(ctx context.Context, method, path string, body, result any) error {
	return c.do(ctx, method, path, nil, body, result)
}

// do works like Do, and additionally sends the given request headers.
func (c *Client) do(ctx context.Context, method, path string, header http.Header, body, result any) error {
	var content io.Reader
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return fmt.Errorf("cannot encode the body of the request %s %s: %w", method, path, err)
		}
		content = bytes.NewReader(text)
	}
	response, err := c.Send(ctx, method, path, header, content)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(http.MaxBytesReader(nil, response.Body, platform.MaxCollection))
	if err == nil && result != nil && response.StatusCode != http.StatusNoContent {
		err = json.Unmarshal(text, result)
	}
	if err != nil {
		return fmt.Errorf("cannot read the response to %s %s: %w", method, path, err)
	}
	return nil
}

// Get sends a GET request and decodes the JSON response into result. The path must not contain a query,
// and query may be nil.
//
// If the node rejects a page as too large, Get retries with the pageSize that the node suggests. It
// does not retry a page that is selected only by its number, because a different size would select
// different items.
func (c *Client) Get(ctx context.Context, path string, query url.Values, result any) error {
	if len(query) == 0 {
		return c.Do(ctx, http.MethodGet, path, nil, result)
	}
	err := c.Do(ctx, http.MethodGet, path+"?"+query.Encode(), nil, result)
	refusal, refused := errors.AsType[*Error](err)
	size, _ := strconv.Atoi(query.Get("pageSize"))
	byNumber := query.Has("currentPage") && query.Get("cursor") == ""
	if !refused || refusal.MaxPageSize <= 0 || refusal.MaxPageSize >= size || byNumber {
		return err
	}
	smaller := maps.Clone(query)
	smaller.Set("pageSize", strconv.Itoa(refusal.MaxPageSize))
	return c.Get(ctx, path, smaller, result)
}

// call sends a JSON request and returns the response decoded as a T. It sets the Idempotency-Key header
// unless idempotencyKey is empty.
func call[T any](ctx context.Context, c *Client, method, path, idempotencyKey string, body any) (*T, error) {
	header := http.Header{}
	if idempotencyKey != "" {
		header.Set("Idempotency-Key", idempotencyKey)
	}
	result := new(T)
	if err := c.do(ctx, method, path, header, body, result); err != nil {
		return nil, err
	}
	return result, nil
}

// itemPath returns the API path of one item of a collection. It escapes the ID including its dots,
// because a server would resolve "." and ".." to a different path.
func itemPath(collection, id string) string {
	return collection + "/" + strings.ReplaceAll(url.PathEscape(id), ".", "%2E")
}
