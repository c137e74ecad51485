package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/text/encoding/unicode"

	"dormouse/internal/util/pemfile"
	"dormouse/persistence/archive"
)

const keys = "AWS_ACCESS_KEY_ID=id AWS_SECRET_ACCESS_KEY=hush AWS_SESSION_TOKEN=hush-token "

var address = Address{Bucket: "bucket", Prefix: "a/"}

// environment returns options with a loopback endpoint and the given variables.
func environment(variables string) Options {
	values := map[string]string{"AWS_ENDPOINT_URL": "http://127.0.0.1:1", "HOME": "/nonexistent"}
	for variable := range strings.SplitSeq(variables, " ") {
		name, value, _ := strings.Cut(variable, "=")
		values[name] = value
	}
	return Options{Getenv: func(name string) string { return values[name] }}
}

// expect checks that a result contains a text, and that an error contains no secret.
func expect(t *testing.T, result any, err error, want string) {
	t.Helper()
	if err != nil {
		result = err
	}
	if got := fmt.Sprint(result); !strings.Contains(got, want) || err != nil && strings.Contains(got, "hush") {
		t.Errorf("got %q, want %q", got, want)
	}
}

func file(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// pipes is a listener in memory.
type pipes chan net.Conn

func (p pipes) Addr() net.Addr { return new(net.TCPAddr) }
func (p pipes) Close() error   { close(p); return nil }
func (p pipes) Accept() (net.Conn, error) {
	if c, open := <-p; open {
		return c, nil
	}
	return nil, net.ErrClosed
}

// mock returns a store whose connections all lead to a handler in memory, or are refused if the handler is nil.
func mock(t *testing.T, o Options, handler http.HandlerFunc) *Store {
	listener, server := make(pipes), &http.Server{Handler: handler}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	s, err := openThrough(&http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		if handler == nil {
			return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
		}
		near, far := net.Pipe()
		listener <- far
		return near, nil
	}}, address, o)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func serve(w http.ResponseWriter, r *http.Request, text string) {
	http.ServeContent(w, r, "", time.Now(), strings.NewReader(text))
}

func reject(status int, code, more string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(status)
		fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%v</Message>%s</Error>", code, r.Header, more)
	}
}

func stall(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

// trickle sends the text "content" with a pause after each byte.
func trickle(pause time.Duration) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
		for _, b := range []byte("content") {
			w.Write([]byte{b})
			w.(http.Flusher).Flush()
			select {
			case <-time.After(pause):
			case <-r.Context().Done():
			}
		}
	}
}

func TestAddresses(t *testing.T) {
	const manifest = "2027-01-15T08-00-00.123Z.json"
	for location, want := range map[string]string{
		"s3://bucket": "{bucket  }", "S3://bucket/": "{bucket  }", "s3://bucket/a": "{bucket a/ }", "s3://bucket/a/b%20c//": "{bucket a/b%20c/ }",
		"s3://bucket/a/" + manifest: "{bucket a/ " + manifest, "s3://bucket/" + manifest: "{bucket  " + manifest,
		"s3://": "bucket name", "s3://id:hush/x@bucket/": "without a host", "s3://bucket/a?key=hush": "without a host",
		"s3://bucket//a": "two slashes", "s3://bucket/../a": "the folders", "s3://bucket/a/\r": "control characters",
	} {
		a, err := ParseAddress(location)
		expect(t, a, err, want)
	}
}

func TestSettings(t *testing.T) {
	const text = "[default]\naws_access_key_id = one\nAWS_SECRET_ACCESS_KEY=hush/+=\n\n# A comment\n[ work ] ; another\n" +
		"  aws_access_key_id: two # old\n  aws_secret_access_key = \"hush\"\n  aws_session_token = t==\n"
	wide, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
	shared := func(text string) string { return "AWS_SHARED_CREDENTIALS_FILE=" + file(t, text) + " " }
	config := "AWS_PROFILE=work AWS_CONFIG_FILE=" + file(t, "[profile work]\nservices = own\ns3 =\n  region = no\nregion = eu-west-1\n"+
		"[services own]\ns3 =\n  endpoint_url = http://127.0.0.1:2\nsts =\n  endpoint_url = http://127.0.0.1:3\n") + " "
	for _, c := range [][2]string{
		{keys + shared(text), "id hush hush-token"},
		{keys + "AWS_SECRET_ACCESS_KEY=hush\n", "id hush hush-token"},
		{shared(text), "one hush/+= "},
		{shared("\ufeff" + strings.ReplaceAll(text, "\n", "\r\n")), "one hush/+= "},
		{shared(wide), "one hush/+= "},
		{shared(text) + config + "AWS_ENDPOINT_URL=", "two hush t== eu-west-1 127.0.0.1:2"},
		{keys + config + "AWS_DEFAULT_REGION=b", " b 127.0.0.1:1"},
		{keys + "AWS_REGION=a AWS_DEFAULT_REGION=b AWS_ENDPOINT_URL_S3=http://127.0.0.1:4/", " a 127.0.0.1:4"},
		{shared(text) + "AWS_PROFILE=other", `the profile "other"`},
		{shared(text) + "AWS_SECRET_ACCESS_KEY=hush", "incomplete"},
		{shared("[default]\nhush\n"), "no S3 credentials"},
		{"AWS_CONTAINER_CREDENTIALS_FULL_URI=http://127.0.0.1:1", "pass --s3-role-credentials"},
		{keys + "AWS_ENDPOINT_URL=127.0.0.1:1", "must have the form"},
		{keys + "AWS_ENDPOINT_URL=http://id:hush@127.0.0.1:1", "without credentials"},
		{keys + "AWS_CA_BUNDLE=" + file(t, text), "AWS_CA_BUNDLE"},
	} {
		s, err := loadSettings(environment(c[0]))
		got := ""
		if err == nil {
			v, _ := s.credentials.GetWithContext(nil)
			got = fmt.Sprintln(v.AccessKeyID, v.SecretAccessKey, v.SessionToken, s.region, s.endpoint.Host)
		}
		expect(t, got, err, c[1])
	}
}

func TestLastingFailures(t *testing.T) {
	for _, c := range []struct {
		handler http.HandlerFunc
		want    string
		kind    error
	}{
		{nil, "connection refused", nil},
		{stall, "does not respond", nil},
		{trickle(time.Hour), "does not respond", nil},
		{reject(503, "SlowDown", ""), "status 503 (SlowDown)", archive.ErrThrottled},
		{reject(404, "NoSuchBucket", ""), `the bucket "bucket" does not exist`, nil},
		{reject(404, "NoSuchKey", ""), "does not exist", fs.ErrNotExist},
		{reject(403, "SignatureDoesNotMatch", ""), "secret access key is wrong", fs.ErrPermission},
		{reject(403, "RequestTimeTooSkewed", ""), "the clock", fs.ErrPermission},
		{reject(400, "AuthorizationHeaderMalformed", "<Region>eu-west-1</Region>"), "set AWS_REGION to eu-west-1", nil},
		{reject(400, "hush-token", ""), "status 400", nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			_, err := mock(t, environment(keys), c.handler).Get(t.Context(), "x", 0, 0)
			expect(t, nil, err, c.want)
			if time.Since(began) > 27*time.Second || errors.Unwrap(errors.Unwrap(err)) != c.kind {
				t.Errorf("%v after %v", err, time.Since(began))
			}
		})
	}
}

func TestPassingFailures(t *testing.T) {
	abort := func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
	for _, fail := range []http.HandlerFunc{stall, abort, reject(503, "SlowDown", ""), reject(500, "InternalError", "")} {
		synctest.Test(t, func(t *testing.T) {
			var stored atomic.Value
			began := time.Now()
			s := mock(t, environment(keys), func(w http.ResponseWriter, r *http.Request) {
				switch body, _ := io.ReadAll(r.Body); {
				case time.Since(began)%time.Minute < 8*time.Second:
					fail(w, r)
				case r.Method == http.MethodPut:
					stored.Store(string(body))
				default:
					serve(w, r, stored.Load().(string))
				}
			})
			err := s.Put(t.Context(), "x", func(w io.Writer) error { _, err := io.WriteString(w, "content"); return err })
			expect(t, "saved", err, "saved")
			<-time.After(time.Until(began.Add(time.Minute)))
			for offset, want := range map[int64]string{1: `"ont"`, 5: `"nt"`, 7: `""`} {
				data, err := s.Get(t.Context(), "x", offset, 3)
				expect(t, strconv.Quote(string(data)), err, want)
			}
		})
	}
}

func TestSlowTransferHasNoTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		data, err := mock(t, environment(keys), trickle(8*time.Second)).Get(t.Context(), "x", 0, 0)
		expect(t, string(data), err, "content")
	})
}

func TestListingFollowsAllPages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var requests atomic.Int32
		s := mock(t, environment(keys), func(w http.ResponseWriter, r *http.Request) {
			if requests.Add(1) == 2 {
				stall(w, r)
			}
			page, _ := strconv.Atoi(r.FormValue("continuation-token"))
			fmt.Fprintf(w, "<ListBucketResult><IsTruncated>%v</IsTruncated><NextContinuationToken>%d</NextContinuationToken>", page < 2, page+1)
			for _, name := range [][]string{{"", "x"}, {}, {"y"}}[page] {
				fmt.Fprintf(w, "<Contents><Key>%s</Key></Contents>", r.FormValue("prefix")+name)
			}
			fmt.Fprint(w, "</ListBucketResult>")
		})
		if list, err := s.List(t.Context(), "packs"); err != nil || len(list) != 2 || list[0].Name != "packs/x" || list[1].Name != "packs/y" {
			t.Errorf("got %v, %v", list, err)
		}
	})
}

func TestSlowListingWaitsOnlyForAServerThatResponds(t *testing.T) {
	for responds, want := range map[bool]string{true: "listed", false: "does not respond"} {
		synctest.Test(t, func(t *testing.T) {
			_, err := mock(t, environment(keys), func(w http.ResponseWriter, r *http.Request) {
				if r.Method == http.MethodHead && responds {
					return
				}
				select {
				case <-time.After(time.Minute):
					fmt.Fprint(w, "<ListBucketResult/>")
				case <-r.Context().Done():
				}
			}).List(t.Context(), "packs")
			expect(t, "listed", err, want)
		})
	}
}

func TestRoleCredentialsAreRenewed(t *testing.T) {
	for _, variable := range os.Environ() { // the client also reads the environment of the process
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	const service = "127.0.0.1:2"
	for _, variables := range []string{"", "AWS_CONTAINER_CREDENTIALS_FULL_URI=http://" + service + "/role",
		"AWS_ROLE_ARN=arn AWS_ENDPOINT_URL_STS=http://" + service + " AWS_WEB_IDENTITY_TOKEN_FILE=" + file(t, "hush")} {
		synctest.Test(t, func(t *testing.T) {
			o := environment("AWS_EC2_METADATA_SERVICE_ENDPOINT=http://" + service + "/ " + variables)
			o.RoleCredentials = true
			var issued atomic.Int32
			s := mock(t, o, func(w http.ResponseWriter, r *http.Request) {
				switch expiry := time.Now().Add(time.Hour).Format(time.RFC3339); {
				case r.Host != service:
					serve(w, r, r.Header.Get("X-Amz-Security-Token"))
				case issued.Load() == 2:
					reject(403, "AccessDenied", "hush")(w, r)
				case r.Method == http.MethodPost:
					fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult>`+
						`<Credentials><AccessKeyId>id</AccessKeyId><SecretAccessKey>hush</SecretAccessKey><SessionToken>token%d</SessionToken>`+
						`<Expiration>%s</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, issued.Add(1), expiry)
				case strings.HasSuffix(r.URL.Path, "/role"):
					fmt.Fprintf(w, `{"Code":"Success","AccessKeyId":"id","SecretAccessKey":"hush","Token":"token%d","Expiration":%q}`, issued.Add(1), expiry)
				default:
					fmt.Fprint(w, "role")
				}
			})
			for _, want := range []string{"token1", "token1", "token2", "token2", "role are not available"} {
				data, err := s.Get(t.Context(), "x", 0, 0)
				expect(t, string(data), err, want)
				<-time.After(30 * time.Minute)
			}
		})
	}
}

func TestPrivateCA(t *testing.T) {
	server := httptest.NewUnstartedServer(trickle(0))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	for bundle, want := range map[string]string{"": "set AWS_CA_BUNDLE", file(t, pemfile.Encode(server.Certificate())): "saved"} {
		s, err := Open(address, environment(keys+"AWS_ENDPOINT_URL="+server.URL+" AWS_CA_BUNDLE="+bundle))
		if err == nil {
			err = s.Put(t.Context(), "x", func(io.Writer) error { return nil })
		}
		expect(t, "saved", err, want)
	}
}

func TestAddressing(t *testing.T) {
	for style, want := range map[string]string{"": "s3.test/bucket/a/x", "path": "s3.test/bucket/a/x", "virtual": "bucket.s3.test/a/x"} {
		o := environment(keys + "AWS_REGION=a AWS_ENDPOINT_URL=http://s3.test")
		o.Addressing = style
		s := mock(t, o, func(w http.ResponseWriter, r *http.Request) { serve(w, r, r.Host+r.URL.Path) })
		data, err := s.Get(t.Context(), "x", 0, 0)
		expect(t, string(data), err, want)
	}
}

func TestForbiddenObjectIsMissingUnlessItIsListed(t *testing.T) {
	s := mock(t, environment(keys+"AWS_REGION=a"), func(w http.ResponseWriter, r *http.Request) {
		if !r.URL.Query().Has("prefix") {
			reject(403, "AccessDenied", "")(w, r)
			return
		}
		fmt.Fprint(w, "<ListBucketResult><Contents><Key>a/listed</Key></Contents></ListBucketResult>")
	})
	for name, want := range map[string]error{"listed": fs.ErrPermission, "unlisted": fs.ErrNotExist} {
		_, err := s.Get(t.Context(), name, 0, 0)
		if !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", name, err, want)
		}
	}
}
