package web

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"

	"dormouse/node/client"
)

// PostForLines streams a body to the API, and passes each line of a successful response to visit as soon as the API has
// written it. The argument accept is the media type of the response.
func (v *Visit) PostForLines(path, accept string, body io.Reader, visit func(line []byte)) error {
	return v.postForLines(path, http.Header{"Content-Type": {"application/octet-stream"}, "Accept": {accept}}, body, visit)
}

// PostJSONForLines is like PostForLines for a body that is sent as JSON.
func (v *Visit) PostJSONForLines(path, accept string, body any, visit func(line []byte)) error {
	text, err := json.Marshal(body) // as the client's Preview does, because a token belongs to the bytes of the body
	if err != nil {
		return err
	}
	return v.postForLines(path, http.Header{"Content-Type": {"application/json"}, "Accept": {accept}}, bytes.NewReader(text), visit)
}

func (v *Visit) postForLines(path string, header http.Header, body io.Reader, visit func(line []byte)) error {
	c, err := client.New(client.Config{URL: "http://in-process", Transport: inProcessTransport{v.Site.API, v.Request, v.secrets, visit}})
	if err != nil {
		return err
	}
	response, err := c.Send(v.Context(), http.MethodPost, path, header, body)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

// passLines removes the complete lines of a successful response from the buffer, if somebody waits for them.
func (w *responseBuffer) passLines() {
	for w.visitLine != nil && w.status == http.StatusOK {
		end := bytes.IndexByte(w.body.Bytes(), '\n')
		if end < 0 {
			return
		}
		w.visitLine(w.body.Next(end + 1))
	}
}
