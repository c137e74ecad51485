package admin

import (
	"encoding/json"
	"mime"
	"net/http"
	"strconv"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/codec/trace"
	"dormouse/node/backend"
)

// messageRoutes record and show the messages between a device and the server.
func (s *site) messageRoutes() []route {
	return inArea("lwm2m", []route{
		{id: "listMessages", method: "GET", path: platform.DevicesPath + "/{id}/messages", serve: need(access.DataRead, s.listMessages),
			summary: "List what a device and the server said, the newest first, with the likely cause of refusals; keys are blanked",
			query:   "after pageSize", answer: messagesSchema},
		{id: "setMessageRecording", method: "PUT", path: platform.DevicesPath + "/{id}/messages", serve: need(access.DeviceAdmin, s.recordMessages),
			summary: "Have the messages of a device recorded for a day, or not any more", body: shared("NewRecording"), example: `{"recording":true}`,
			answer: recordingSchema, audit: "messages.recording", quotaFree: true},
		{id: "exportMessages", method: "GET", path: platform.DevicesPath + "/{id}/messages.pcapng", serve: need(access.MessageExport, s.exportMessages),
			summary: "Export the messages of a device, decrypted, for programs such as Wireshark", text: mediaCapture, anyAccept: true},
	})
}

var (
	messagesSchema = schemaOf[messagePage]("Messages", notes{
		"waits": "It begins with the first message of the device.",
		"since": "All messages from then on are kept.",
		"next":  "Older ones.",
	}).member("messages", exchangeSchema)
	recordingSchema = schemaOf[recording]("Recording", notes{"waits": "It begins with the first message of the device."})
	exchangeSchema  = schemaOf[trace.Explained]("Exchange", notes{
		"":               "A request with its repetitions and answer, a notification, or a DTLS handshake.",
		"from":           "Who began.",
		"secure":         "Over DTLS.",
		"what":           "Register, Update, Read, Write, Observe, Notify, Send, DTLS and others.",
		"path":           "Of an object, instance or resource; several with blanks between them.",
		"code":           "Of the answer, such as 2.05.",
		"answer":         "What the code means.",
		"cause":          "The likely one of a refusal.",
		"sent":           "How often the first message was sent.",
		"duration":       "Milliseconds to the answer; absent: there is none.",
		"operationId":    "The operation that it was sent for.",
		"blanked":        "There were secrets in it, which are not kept.",
		"messages.parts": "The bytes, in hexadecimal digits, with their meaning.",
	}).enum("from", "device server")
)

// defaultMessages is how many exchanges a page has where nobody says.
const defaultMessages = 50

// recording says whether messages are recorded.
type recording struct {
	On    bool   `json:"recording"`
	Waits bool   `json:"waits,omitempty"` // for the first message
	Until string `json:"until,omitempty"`
}

// messagePage is a page of them, the newest first.
type messagePage struct {
	recording
	Since    string            `json:"since,omitempty"` // all from then on are kept
	Next     string            `json:"next,omitempty"`
	Messages []trace.Explained `json:"messages"`
}

func stamp(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return string(platform.AppendTime(nil, t))
}

func (s *site) listMessages(_ http.ResponseWriter, r *http.Request) (answer, error) {
	id, err := objectID(r)
	if err != nil {
		return answer{}, err
	}
	q := parseQuery(r.URL.RawQuery)
	size := q.integer("pageSize", defaultMessages, 1, trace.Kept)
	behind := uint64(0)
	if text := q.text("after"); text != "" {
		if behind, err = strconv.ParseUint(text, 10, 64); err != nil {
			q.fault("after=%s is no ID of a message", text)
		}
	}
	if q.err != nil {
		return answer{}, q.err
	}
	m, err := s.in(r).Messages(r.Context(), id, behind, int(size))
	if err != nil {
		return answer{}, err
	}
	page := messagePage{recording: recording{!m.Until.IsZero() || m.Waits, m.Waits, stamp(m.Until)}, Since: stamp(m.Since), Messages: []trace.Explained{}}
	for i := range m.Exchanges {
		page.Messages = append(page.Messages, trace.Explain(&m.Exchanges[i], m.Registry))
	}
	if n := len(page.Messages); m.More && n > 0 {
		page.Next = baseOf(r) + r.URL.EscapedPath() + "?after=" + page.Messages[n-1].ID + "&pageSize=" + strconv.FormatInt(size, 10)
	}
	body, err := json.Marshal(page)
	return answer{status: http.StatusOK, media: mediaMessages, body: body}, err
}

func (s *site) recordMessages(w http.ResponseWriter, r *http.Request) (answer, error) {
	id, err := objectID(r)
	if err != nil {
		return answer{}, err
	}
	body, err := readBody(w, r)
	if err != nil {
		return answer{}, err
	}
	on, err := platform.ParseRecording(body)
	if err != nil {
		return answer{}, err
	}
	until, err := s.in(r).Record(r.Context(), id, on)
	if err != nil {
		return answer{}, err
	}
	body, err = json.Marshal(recording{On: on, Until: stamp(until)})
	return answer{status: http.StatusOK, media: mediaRecording, body: body}, err
}

// exportMessages gives out a capture file, and leaves a trace of that before.
func (s *site) exportMessages(w http.ResponseWriter, r *http.Request) (answer, error) {
	id, err := objectID(r)
	if err != nil {
		return answer{}, err
	}
	m, err := s.in(r).Messages(r.Context(), id, 0, trace.Kept)
	if err != nil {
		return answer{}, err
	}
	if len(m.Exchanges) == 0 {
		return answer{}, backend.Refuse(backend.ErrNotFound, "There are no messages of the device: it said nothing, or is not recorded.")
	}
	if err := s.access.Record(r.Context(), callerOf(r), access.Record{Activity: "messages.exported", What: r.URL.Path}); err != nil {
		return answer{}, err
	}
	w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": m.Endpoint + ".pcapng"}))
	return answer{status: http.StatusOK, form: mediaCapture, body: trace.Capture(m.Endpoint, m.Exchanges)}, nil
}
