package admin

import (
	"mime"
	"net/http"
	"strconv"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/trace"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// messageRoutes returns the API routes that record, list and export the messages between a device and
// the server.
func (s *site) messageRoutes() []route {
	return inArea("lwm2m", []route{
		{id: "listMessages", method: "GET", path: platform.DevicesPath + "/{id}/messages", serve: need(access.DataRead, withInput(s.deviceNamed, s.listMessages)), scope: denied,
			summary: "List the recorded messages of a device, newest first, with the likely cause of each rejection; keys are redacted",
			query:   "after pageSize", answer: messagesSchema},
		{id: "setMessageRecording", method: "PUT", path: platform.DevicesPath + "/{id}/messages", serve: need(access.DeviceAdmin, withInput(s.deviceNamed, s.recordMessages)), scope: denied,
			summary: "Start recording a device's messages for one day, or stop the recording", body: shared("NewRecording"), example: `{"recording":true}`,
			answer: recordingSchema, audit: "messages.recording", quotaFree: true},
		{id: "exportMessages", method: "GET", path: platform.DevicesPath + "/{id}/messages.pcapng", serve: need(access.MessageExport, withInput(s.deviceNamed, s.exportMessages)), scope: denied,
			summary: "Export the messages of a device, decrypted, for programs such as Wireshark", text: mediaCapture, anyAccept: true},
	})
}

var (
	messagesSchema = schemaOf[api.MessagePage]("Messages", notes{
		"waits": "True if the recording will start when the device sends its first message.",
		"since": "The time since which all of the device's messages have been kept.",
		"next":  "The link to older messages.",
	}).member("messages", exchangeSchema)
	recordingSchema = schemaOf[api.Recording]("Recording", notes{"waits": "True if the recording will start when the device sends its first message."})
	exchangeSchema  = schemaOf[trace.Explained]("Exchange", notes{
		"":               "A message exchange: a request with its retransmissions and response, a notification, or a DTLS handshake.",
		"from":           "The side that began the exchange.",
		"secure":         "True if the exchange used DTLS or TLS.",
		"tcp":            "True if the device was connected over TCP or TLS. Omitted otherwise.",
		"what":           "The kind of exchange, such as Register, Update, Read, Write, Observe, Notify or Send. An event of the connection is DTLS, TCP or TLS.",
		"path":           "The path of an object, instance or resource, or several paths separated by spaces.",
		"code":           "The CoAP response code, such as 2.05.",
		"answer":         "The meaning of the CoAP response code.",
		"cause":          "The likely cause, if the request was rejected.",
		"sent":           "The number of times that the first message of the exchange was sent.",
		"duration":       "The time until the response, in milliseconds. Omitted if there was no response.",
		"operationId":    "The ID of the operation for which the request was sent.",
		"blanked":        "True if the exchange contained secrets, which were redacted and not stored.",
		"messages.parts": "The parts of the message, each with its bytes in hexadecimal and their meaning.",
	}).enum("from", "device server")
)

// defaultMessagePageSize is the number of exchanges in a page if the request has no pageSize.
const defaultMessagePageSize = 50

func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return string(platform.AppendTime(nil, t))
}

// listMessages responds with a page of a device's recorded message exchanges, each with an explanation.
// The query parameter after is the paging cursor.
func (s *site) listMessages(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	size := q.integer("pageSize", defaultMessagePageSize, 1, trace.Kept)
	olderThan := uint64(0)
	if text := q.text("after"); text != "" {
		var err error
		if olderThan, err = strconv.ParseUint(text, 10, 64); err != nil {
			q.fault("after=%s is not a valid message ID", text)
		}
	}
	if q.err != nil {
		return answer{}, q.err
	}
	m, err := s.in(r).Messages(r.Context(), id, olderThan, int(size))
	if err != nil {
		return answer{}, err
	}
	state := api.Recording{On: !m.Until.IsZero() || m.Waits, Waits: m.Waits, Until: formatTime(m.Until)}
	page := api.MessagePage{Recording: state, Since: formatTime(m.Since), Messages: []trace.Explained{}}
	for i := range m.Exchanges {
		explained := trace.Explain(&m.Exchanges[i], m.Registry)
		if !seesURLCredentials(callerOf(r)) {
			redactURLsInBytes(explained.Messages)
		}
		page.Messages = append(page.Messages, explained)
	}
	if n := len(page.Messages); m.More && n > 0 {
		page.Next = baseOf(r) + r.URL.EscapedPath() + "?after=" + page.Messages[n-1].ID + "&pageSize=" + strconv.FormatInt(size, 10)
	}
	return jsonAnswer(mediaMessages, page, nil)
}

// recordMessages starts or stops the recording of a device's messages.
func (s *site) recordMessages(w http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	on, err := parseBody(w, r, platform.ParseRecording)
	if err != nil {
		return answer{}, err
	}
	until, err := s.in(r).Record(r.Context(), id, on)
	return jsonAnswer(mediaRecording, api.Recording{On: on, Until: formatTime(until)}, err)
}

// exportMessages responds with a device's recorded messages as a pcapng capture file. It writes the
// audit entry first, because the file contains decrypted traffic.
func (s *site) exportMessages(w http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	m, err := s.in(r).Messages(r.Context(), id, 0, trace.Kept)
	if err != nil {
		return answer{}, err
	}
	if len(m.Exchanges) == 0 {
		return answer{}, api.Refuse(api.ErrNotFound, "There are no messages to export. Either the device has not sent any, or message recording is not enabled for the device.")
	}
	if err := s.Access.Record(r.Context(), callerOf(r), access.Record{Activity: "messages.exported", What: r.URL.Path}); err != nil {
		return answer{}, err
	}
	w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": m.Endpoint + ".pcapng"}))
	return answer{status: http.StatusOK, form: mediaCapture, body: trace.Capture(m.Endpoint, m.Exchanges)}, nil
}
