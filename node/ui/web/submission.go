package web

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"time"

	"dormouse/node/core/claims"
	"dormouse/node/service/login"
)

// Each rendering of a page puts a new random value into its forms. Two requests with the same value, address and
// content are one submission: the first is carried out, and the others get its response. A request without the value,
// as a script sends it, is always carried out.

const (
	// submissionField is the hidden field with the random value. The template "submission-field" writes it.
	submissionField = "submission"
	// browserCookie identifies a browser, also before it has a session and while its session is being replaced.
	browserCookie = "dormouse-browser"
)

// SubmissionKey returns a text that is the same for all repetitions of the posted form, for use as an idempotency key.
// It returns "" for a form that a script has posted.
func (v *Visit) SubmissionKey() string {
	reply := replyOf(v.Request)
	if reply == nil || reply.claim == nil {
		return ""
	}
	return reply.claim.Key
}

// nextSubmission returns the value of submissionField for the forms of the page that is being rendered.
func (v *Visit) nextSubmission() string {
	switch {
	case StreamOf(v.Request) != nil:
		return "" // a new value would count as a change of the live part, so page.js fills it in
	case v.FormError != nil && v.FormError.Status >= http.StatusInternalServerError:
		// The outcome may be unknown, so another try must have the same idempotency key.
		return cmp.Or(v.PostForm.Get(submissionField), rand.Text())
	}
	return rand.Text()
}

// identifyBrowser gives the browser a new identity. It can then no longer receive the responses that are kept for it.
func identifyBrowser(w http.ResponseWriter, r *http.Request) {
	http.SetCookie(w, &http.Cookie{
		Name: browserCookie, Value: rand.Text(), Path: Root, HttpOnly: true, Secure: isEncrypted(r), SameSite: http.SameSiteLaxMode,
	})
}

// browserOf returns the secret by which the browser is recognized, or "" if it has sent no cookie.
func browserOf(r *http.Request) string {
	cookie, err := r.Cookie(browserCookie)
	if err != nil {
		return string(login.SessionOf(r))
	}
	return cookie.Value
}

// submissionOf identifies the parsed form of a request. It reports false if repetitions cannot be recognized.
func submissionOf(r *http.Request, streamedFile string) (claims.Submission, bool) {
	browser := browserOf(r)
	if r.PostForm.Get(submissionField) == "" || browser == "" {
		return claims.Submission{}, false
	}
	content := sha256.New()
	// The XSRF token ties a submission to its session. A sign-in has none, and belongs to its browser instead.
	fmt.Fprintf(content, "%q %q %q %q", cmp.Or(r.PostForm.Get("proof"), browser), r.URL.RequestURI(), r.PostForm.Encode(), streamedFile)
	if r.MultipartForm != nil {
		for _, name := range slices.Sorted(maps.Keys(r.MultipartForm.File)) {
			for _, header := range r.MultipartForm.File[name] {
				fmt.Fprintf(content, "%q %q %d", name, header.Filename, header.Size)
				file, err := header.Open()
				if err == nil { // otherwise the action reports the error
					_, _ = io.Copy(content, file)
					file.Close()
				}
			}
		}
	}
	browserHash := sha256.Sum256([]byte(browser))
	encode := base64.RawURLEncoding.EncodeToString
	return claims.Submission{Key: encode(content.Sum(nil)[:16]), Browser: encode(browserHash[:16])}, true
}

// keptResponse is a response in the form in which it is kept for repetitions.
type keptResponse struct {
	Status int
	Header http.Header
	Body   []byte
}

// formReply is the http.ResponseWriter of a POST. It records the response for the repetitions of the submission.
type formReply struct {
	http.ResponseWriter
	site *Site

	claim      *claims.Claim // nil unless this request carries out a submission
	status     int
	body       bytes.Buffer
	isStreamed bool // the content of the form's file is not part of the submission's key
	isRepeated bool // the response has been sent, and further output is discarded

	isContinued bool // Visit.ShowProgress has sent the beginning of the page
}

// Unwrap lets http.ResponseController reach the connection.
func (f *formReply) Unwrap() http.ResponseWriter { return f.ResponseWriter }

func (f *formReply) WriteHeader(status int) {
	if f.isContinued {
		f.Header().Del("Content-Length") // a repetition gets these headers with the whole page
	} else if !f.isRepeated {
		f.status = status
		f.ResponseWriter.WriteHeader(status)
	}
}

func (f *formReply) Write(b []byte) (int, error) {
	if f.isRepeated {
		return len(b), nil
	}
	f.status = cmp.Or(f.status, http.StatusOK)
	if f.claim != nil && f.body.Len() <= claims.MaxResponseBytes {
		f.body.Write(b)
	}
	return f.ResponseWriter.Write(b)
}

// recordingPosts gives each POST a formReply. It also lets the request finish if the browser disconnects, as it does
// at the second click of a double click.
func (s *Site) recordingPosts(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			next.ServeHTTP(w, r)
			return
		}
		reply := &formReply{ResponseWriter: w, site: s}
		defer reply.finish(r.Context())
		detached := r.WithContext(context.WithValue(context.WithoutCancel(r.Context()), replyKey{}, reply))
		next.ServeHTTP(reply, detached)
		r.Pattern = detached.Pattern // the metrics of requests name it
	})
}

// replyKey is the context key of the *formReply of a POST.
type replyKey struct{}

func replyOf(r *http.Request) *formReply {
	reply, _ := r.Context().Value(replyKey{}).(*formReply)
	return reply
}

// begin claims the submission of a parsed form for the user with the given name, which is "" before sign-in.
// If the result is found, the request is a repetition, and the caller must pass the result to repeat.
func (f *formReply) begin(r *http.Request, account, streamedFile string) (earlier claims.Earlier) {
	submission, isRecognizable := submissionOf(r, streamedFile)
	if !isRecognizable {
		return earlier
	}
	submission.Account = account
	submission.Limit = uploadTimeout
	deadline, hasDeadline := r.Context().Deadline()
	if hasDeadline {
		submission.Limit = time.Until(deadline)
	}
	ctx, cancel := context.WithTimeout(r.Context(), submission.Limit)
	defer cancel()
	f.claim, earlier = f.site.Claims.Begin(ctx, submission)
	return earlier
}

// answersRepetition claims the submission of a parsed form. If the request is a repetition, it sends the response
// instead, and returns true.
func answersRepetition(r *http.Request, account string) bool {
	reply := replyOf(r)
	return reply.repeat(r, reply.begin(r, account, ""))
}

// answersRepetitionWithoutSession is like answersRepetition for a request whose session is not valid, and claims
// nothing. The first request may have ended the session, for example by changing the password.
func (s *Site) answersRepetitionWithoutSession(w http.ResponseWriter, r *http.Request) bool {
	if r.Method != http.MethodPost {
		return false
	}
	r.Body = http.MaxBytesReader(w, r.Body, MaxFormBytes)
	_ = r.ParseForm() // a form that cannot be read is not recognized
	submission, isRecognizable := submissionOf(r, "")
	if !isRecognizable {
		return false
	}
	ctx, cancel := context.WithTimeout(r.Context(), PageTimeout)
	defer cancel()
	return replyOf(r).repeat(r, s.Claims.Find(ctx, submission))
}

// submittedPage is the data of the page for a repetition whose first response is not available.
type submittedPage struct {
	Running bool
	Back    string
}

// repeat sends the response to a repetition, and reports whether the request is one.
func (f *formReply) repeat(r *http.Request, earlier claims.Earlier) bool {
	if !earlier.Found {
		return false
	}
	var kept keptResponse
	err := json.Unmarshal(earlier.Response, &kept)
	if err == nil {
		maps.Copy(f.Header(), kept.Header)
		f.WriteHeader(kept.Status)
		f.Write(kept.Body) // an error means that the browser has disconnected
	} else {
		page := submittedPage{Running: earlier.Running, Back: r.URL.RequestURI()}
		if r.URL.Path == signInPath || r.URL.Path == signOutPath {
			page.Back = Root
		}
		f.site.Render(f, f.site.NewVisit(r, nil), View{Template: "submitted", Title: "Already submitted", Data: page, Status: http.StatusConflict})
	}
	f.isRepeated = true
	return true
}

// finish records the outcome of the submission that this request has claimed.
func (f *formReply) finish(ctx context.Context) {
	if f.claim == nil {
		return
	}
	outcome := claims.Outcome{Effect: f.effect()}
	if outcome.Effect != claims.Interrupted {
		outcome.Response, _ = json.Marshal(keptResponse{f.status, f.Header(), f.body.Bytes()}) // these types always encode
	}
	f.claim.Finish(ctx, outcome)
}

func (f *formReply) effect() claims.Effect {
	switch {
	case f.status == 0, f.status == http.StatusTooManyRequests, f.status >= http.StatusInternalServerError:
		return claims.Interrupted
	case f.status < http.StatusBadRequest:
		return claims.Done
	case f.isStreamed:
		return claims.Interrupted
	}
	return claims.Rejected
}
