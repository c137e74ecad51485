package deviceview

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/trace"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// MessageRow is a row of the message log. It shows one CoAP exchange, or one rejected connection attempt.
type MessageRow struct {
	ID, Address string // both are "" for a rejected attempt, which has no datagrams to show
	Open        bool
	At          words.Moment
	FromDevice  bool
	What, About string
	State       web.Look // set for a failure or a missing response
	Answer      string
	Cause       string
	Bytes, Took string

	Order  int64 // the time in Unix µs
	values []trace.Named
}

// MessageRows merges exchanges and rejected attempts into rows, newest first. A rejected attempt that belongs to a
// recorded exchange gets no row of its own, and only sets the cause in the row of that exchange.
func MessageRows(exchanges []trace.Explained, refusals []api.Refusal, c words.Clock) (rows []MessageRow) {
	for i := range exchanges {
		rows = append(rows, newMessageRow(&exchanges[i], c))
	}
	for i := range refusals {
		r := newRejectedAttemptRow(&refusals[i], c)
		recorded := slices.IndexFunc(rows[:len(exchanges)], func(x MessageRow) bool {
			delay := refusals[i].Time.Sub(time.UnixMicro(x.Order).Truncate(time.Millisecond))
			return x.FromDevice && x.Cause != "" && delay >= 0 && delay < maxRejectionDelay
		})
		if recorded < 0 {
			rows = append(rows, r)
		} else {
			rows[recorded].Cause = r.Cause // the text of the rejection also names the remedy
		}
	}
	slices.SortStableFunc(rows, func(a, b MessageRow) int { return cmp.Compare(b.Order, a.Order) })
	return rows
}

// maxRejectionDelay is how long after an exchange a rejection is still considered part of that exchange.
const maxRejectionDelay = 500 * time.Millisecond

// messageTime formats a time to the millisecond, with the date unless that is today.
func messageTime(t time.Time, c words.Clock) words.Moment {
	m := c.Moment(t)
	layout := "15:04:05.000"
	if m.Text != c.TimeOfDay(t) {
		layout = "2 Jan " + layout
	}
	m.Text = t.In(web.ZoneOf(c)).Format(layout)
	return m
}

// newMessageRow builds the row of an exchange: its request, its response or the lack of one, its
// sizes and its duration.
func newMessageRow(e *trace.Explained, c words.Clock) MessageRow {
	order, _ := strconv.ParseInt(e.ID, 10, 64) // the API's IDs are numbers
	r := MessageRow{
		ID: e.ID, At: messageTime(time.UnixMicro(order), c), FromDevice: e.From == "device",
		What: e.What, About: human.Clip(strings.TrimSpace(e.Path+" "+e.Detail), words.MaxTextLength),
		Answer: strings.TrimSpace(e.Code + " " + e.Answer), Cause: e.Cause, Order: order, values: e.Values,
	}
	switch {
	case e.Code >= "4": // 4.xx and 5.xx are errors
		r.State = web.OperationLooks["FAILED"]
	case e.Code == "" && e.Sent > 0 && e.What != "Ping":
		r.State = web.OperationLooks["PENDING"]
		r.Answer = "no response"
	}
	if e.Sent > 1 {
		r.Answer = strings.TrimPrefix(r.Answer+", sent "+howOften(e.Sent), ", ")
	}
	if e.Bytes > 0 {
		r.Bytes = strconv.Itoa(e.Bytes)
	}
	if e.Duration != nil {
		r.Bytes += " + " + strconv.Itoa(e.Answered)
		if !r.FromDevice { // the server's own responses are recorded with the request's time, so have no duration
			r.Took = human.Duration(time.Duration(*e.Duration) * time.Millisecond)
		}
	}
	return r
}

func newRejectedAttemptRow(f *api.Refusal, c words.Clock) MessageRow {
	r := MessageRow{
		At: messageTime(f.Time, c), FromDevice: true, What: fleetview.ListenerNames[f.Listener],
		About: "from " + f.Address,
		State: web.OperationLooks["FAILED"], Answer: "rejected", Cause: f.Reason, Order: f.Time.UnixMicro(),
	}
	if f.Identity != "" {
		r.About = "key " + strconv.Quote(f.Identity) + ", " + r.About
	}
	if f.Count > 1 {
		r.Answer += " " + howOften(f.Count) + " since " + c.At(f.First)
	}
	return r
}

// howOften returns "twice", "3 times" and so on.
func howOften(n int) string {
	if n == 2 {
		return "twice"
	}
	return words.Count(int64(n), "time")
}

// Matches reports whether the row contains every word of a filter. A path matches itself and the
// paths below it: /3 finds /3/0/9, but not /3303.
func (r *MessageRow) Matches(filter string) bool {
	// The text gets a space at each end, so that every path in it stands between spaces.
	parts := []string{"", r.What, r.About, r.Answer, r.Cause}
	for _, v := range r.values {
		parts = append(parts, v.Path, v.Name, v.Value)
	}
	text := strings.ToLower(strings.Join(parts, " ")) + " "
	for word := range strings.FieldsSeq(strings.ToLower(filter)) {
		found := strings.Contains(text, word)
		if path := " " + strings.TrimSuffix(word, "/"); word[0] == '/' {
			found = strings.Contains(text, path+" ") || strings.Contains(text, path+"/")
		}
		if !found {
			return false
		}
	}
	return true
}

// MessageDetail shows an exchange with its values, and its datagrams option by option.
type MessageDetail struct {
	MessageRow
	Secure, TCP bool
	Blanked     bool
	Operation   *operationview.View // the operation that caused the exchange, or nil
	Values      []trace.Named
	Datagrams   []messageDatagram
	Text        string // all datagrams as text, for copying
}

type messageDatagram struct {
	Title string
	Parts []trace.Part
}

// NewMessageDetail formats the values and the datagrams of an exchange, also as one text to copy.
func NewMessageDetail(e *trace.Explained, c words.Clock) *MessageDetail {
	d := &MessageDetail{MessageRow: newMessageRow(e, c), Secure: e.Secure, TCP: e.TCP, Blanked: e.Blanked}
	for _, v := range e.Values {
		v.Unit = objectview.FormatUnit(v.Unit)
		d.Values = append(d.Values, v)
	}
	var text strings.Builder
	for _, m := range e.Messages {
		datagram := messageDatagram{Title: "To the device, "}
		if m.From == "device" {
			datagram.Title = "From the device, "
		}
		datagram.Title += words.Count(int64(m.Bytes), "byte")
		text.WriteString(m.Time + " " + datagram.Title + "\n")
		for _, part := range m.Parts {
			datagram.Parts = append(datagram.Parts, trace.Part{Hex: spacedHex(part.Hex), Text: part.Text})
			text.WriteString("  " + part.Hex + "  " + part.Text + "\n")
		}
		d.Datagrams = append(d.Datagrams, datagram)
	}
	d.Text = text.String()
	return d
}

// spacedHex puts a space between the bytes of a hex string.
func spacedHex(digits string) string {
	var b strings.Builder
	for pair := range slices.Chunk([]byte(digits), 2) {
		b.Write(pair)
		b.WriteByte(' ')
	}
	return strings.TrimSpace(b.String())
}

// LoadMessages reads up to limit exchanges that are older than the exchange with the ID before. If before is 0, it
// reads the newest exchanges. The ID of an exchange is its time in Unix microseconds.
func LoadMessages(v *web.Visit, device string, before int64, limit int) (log api.MessagePage, err error) {
	q := url.Values{"pageSize": {strconv.Itoa(limit)}, "after": {strconv.FormatInt(before, 10)}}
	err = v.Get(platform.DeviceAddress(device, "messages"), q, &log)
	return log, err
}
