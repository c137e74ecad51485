package web

import (
	"fmt"
	"html/template"
	"net/http"
)

// ShowProgress shows a line while the action of a form is still running. The first call sends the beginning of a page with
// the given title, which a browser shows without JavaScript. After that, the action can no longer redirect. It must end with
// ErrShowFormAgain, and the template of the next view must leave out "top".
func (v *Visit) ShowProgress(title, section, line string) {
	reply := replyOf(v.Request)
	if !reply.isContinued {
		v.Site.Render(unsizedResponse{reply}, v, View{Template: "form-progress", Title: title, Section: section})
		reply.isContinued = true
	}
	fmt.Fprintf(reply, "<p>%s</p>\n", template.HTMLEscapeString(line))
	_ = http.NewResponseController(reply).Flush() // the action goes on if the browser has disconnected
}

// HasShownProgress reports whether ShowProgress has sent the beginning of the page.
func (v *Visit) HasShownProgress() bool {
	reply := replyOf(v.Request)
	return reply != nil && reply.isContinued
}

// unsizedResponse is an http.ResponseWriter for a page that is continued later.
type unsizedResponse struct{ http.ResponseWriter }

func (u unsizedResponse) WriteHeader(status int) {
	u.Header().Del("Content-Length")
	u.Header().Set("X-Accel-Buffering", "no")
	u.ResponseWriter.WriteHeader(status)
}
