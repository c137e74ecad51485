package endpoint

import (
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/lwm2m"
)

// bounds are what a small client refuses. The zero value refuses nothing.
type bounds struct {
	observations   int               // it answers 5.00 to one more
	records        int               // it answers 5.00 to an Observe of more values, and keeps the observer
	attributePaths int               // it answers 5.00 to attributes on one more
	onlyResources  bool              // 4.05 for an Observe of an object or instance
	onlyPeriods    bool              // 4.00 for other attributes, and for a pmax below pmin
	refuses        map[string]string // the answer to an Observe of a path
	unreadable     string            // 5.00 for all that contains this path
	queue          bool
	version        string
}

// smallClient has instances of the reporter's object with the resources 1 to 3. It answers each
// request at once, and keeps its attributes when it registers, unless it has rebooted.
type smallClient struct {
	*reporter
	bounds
	instances  int
	observers  map[string]lwm2m.Path // by token
	attributes map[lwm2m.Path]map[string]string
	served     int
	commanded  bool // the next request is a person's
	log        []served
}

type served struct {
	at      time.Time
	path    lwm2m.Path
	text    string // "observe /40000/0 4.05"
	refused bool
}

// marks makes mappings of "1 2:pmin=10": the resources to observe, with their attributes.
func marks(text string) string {
	var members []string
	for word := range strings.FieldsSeq(text) {
		id, attributes, _ := strings.Cut(word, ":")
		members = append(members, fmt.Sprintf(`"%s":{"measurement":{"type":"m","series":"m.r%[1]s"},"autoObserve":true,"attributes":%q}`, id, attributes))
	}
	return "{" + strings.Join(members, ",") + "}"
}

func newSmallClient(t *testing.T, b bounds, instances int, marked string) *smallClient {
	r := &reporter{world: newWorld(t)}
	r.define(marks(marked))
	return &smallClient{reporter: r, bounds: b, instances: instances, attributes: map[lwm2m.Path]map[string]string{}}
}

func (c *smallClient) links() string {
	links := "</>;ct=110"
	for i := range c.instances {
		links += ",</40000/" + strconv.Itoa(i) + ">"
	}
	return links
}

func (c *smallClient) register() {
	c.observers, c.served = map[string]lwm2m.Path{}, len(c.asked)
	query := "ep=urn:dev:1&lt=6000000&lwm2m=1.1"
	if c.version != "" {
		query = strings.Replace(query, "1.1", c.version, 1)
	}
	if c.queue {
		query += "&Q"
	}
	c.message(`CON POST mid=# token=a1 path=rd query=%s payload=%s`, query, c.links())
	c.serve()
}

func (c *smallClient) reboot() {
	clear(c.attributes)
	c.register()
}

func (c *smallClient) update() {
	c.message(`CON POST mid=# token=a1 path=rd/$loc payload=%s`, c.links())
	c.serve()
}

func (c *smallClient) do(text string) {
	c.command("submit", text)
	c.commanded = true
	c.serve()
}

// wait lets time pass, and serves what the server asks meanwhile.
func (c *smallClient) wait(d time.Duration) {
	for end := c.now.Add(d); c.now.Before(end); c.serve() {
		step := end.Sub(c.now)
		if timer := c.timer(); !timer.IsZero() {
			step = min(step, max(timer.Sub(c.now), 0))
		}
		c.advance(step)
	}
}

func (c *smallClient) serve() {
	for limit := c.served + 2000; c.served < len(c.asked); c.out.Reset() {
		if c.served++; c.served > limit {
			c.t.Fatalf("the server does not stop asking:\n%s", strings.Join(c.requests()[len(c.log)-20:], "\n"))
		}
		request := c.asked[c.served-1]
		fields := map[string]string{}
		for word := range strings.FieldsSeq(request.text) {
			name, value, _ := strings.Cut(word, "=")
			fields[name] = value
		}
		p, _ := lwm2m.ParsePath("/" + fields["path"])
		verb, answer := c.handleRequest(request, p, fields)
		c.commanded = false
		code, _, _ := strings.Cut(answer, " ")
		text := strings.Join(strings.Fields(fmt.Sprint(verb, " ", p, " ", fields["query"], " ", code)), " ")
		c.log = append(c.log, served{c.now, p, text, code[0] != '2' || verb == "observe" && !strings.Contains(answer, "observe=")})
		c.now = c.now.Add(10 * time.Millisecond)
		c.receive(c.peer, fmt.Sprintf("ACK %s mid=%d token=%s", answer, request.mid, hex.EncodeToString([]byte(request.token))))
	}
}

func (c *smallClient) handleRequest(request asked, p lwm2m.Path, fields map[string]string) (verb, answer string) {
	switch _, put := fields["PUT"]; {
	case put:
		return "writeattr", c.writeAttributes(p, fields["query"])
	case fields["observe"] == "1":
		delete(c.observers, request.token)
		return "cancel", c.read(p)
	case fields["observe"] == "0":
		return "observe", c.observe(request.token, p)
	}
	return "read", c.read(p)
}

func (c *smallClient) resources(below lwm2m.Path) (paths []lwm2m.Path) {
	for i := range 3 * c.instances {
		if p := lwm2m.NewPath(40000, uint16(i/3), uint16(i%3+1)); below.Contains(p) {
			paths = append(paths, p)
		}
	}
	return paths
}

func (c *smallClient) read(p lwm2m.Path) string {
	var values string
	for _, r := range c.resources(p) {
		if r.String() == c.unreadable {
			return "5.00"
		}
		values += " " + r.String() + "=1"
	}
	if values == "" {
		return "4.04"
	}
	return "2.05 ct=110 payload=" + c.pack(values)
}

func (c *smallClient) observe(token string, p lwm2m.Path) string {
	_, again := c.observers[token]
	switch answer := c.read(p); {
	case c.refuses[p.String()] == "2.05":
		return answer
	case c.refuses[p.String()] != "":
		return c.refuses[p.String()]
	case c.onlyResources && p.Len() < 3:
		return "4.05"
	case answer[0] != '2':
		return answer
	case c.observations > 0 && len(c.observers) >= c.observations && !again:
		return "5.00"
	default:
		if c.observers[token] = p; c.records > 0 && len(c.resources(p)) > c.records {
			return "5.00"
		}
		return answer + " observe=1"
	}
}

func (c *smallClient) writeAttributes(p lwm2m.Path, query string) string {
	held := map[string]string{}
	maps.Copy(held, c.attributes[p])
	for part := range strings.SplitSeq(query, "&") {
		name, value, assigned := strings.Cut(part, "=")
		if name == "" || c.onlyPeriods && name != "pmin" && name != "pmax" {
			return "4.00"
		}
		if held[name] = value; !assigned {
			delete(held, name)
		}
		if !assigned && c.attributes[p] == nil && !c.commanded { // as Anjay Lite
			held[name] = "4294967295"
		}
	}
	pmin, _ := strconv.Atoi(held["pmin"])
	switch pmax, _ := strconv.Atoi(held["pmax"]); {
	case c.onlyPeriods && pmax > 0 && pmax < pmin:
		return "4.00"
	case len(held) == 0:
		delete(c.attributes, p)
	case c.attributes[p] == nil && c.attributePaths > 0 && len(c.attributes) >= c.attributePaths:
		return "5.00"
	default:
		c.attributes[p] = held
	}
	return "2.04"
}

func (c *smallClient) requests() (texts []string) {
	for _, s := range c.log {
		texts = append(texts, strings.ReplaceAll(s.text, "/40000", "/o"))
	}
	return texts
}

func (c *smallClient) attributesAt(p lwm2m.Path) string {
	var list []string
	for name, value := range c.attributes[p] {
		list = append(list, name+"="+value)
	}
	slices.Sort(list)
	return strings.Join(list, "&")
}

// holds is what the device observes, and its attributes: "/o/0 /o/1/2?pmin=10". Attributes on a
// path that it does not observe stand in brackets.
func (c *smallClient) holds() string {
	observed := slices.Collect(maps.Values(c.observers))
	paths := slices.Clone(observed)
	for p := range c.attributes {
		if !slices.Contains(observed, p) {
			paths = append(paths, p)
		}
	}
	slices.SortFunc(paths, lwm2m.Path.Compare)
	var list []string
	for _, p := range paths {
		text := strings.TrimSuffix(strings.Replace(p.String(), "/40000", "/o", 1)+"?"+c.attributesAt(p), "?")
		if !slices.Contains(observed, p) {
			text = "(" + text + ")"
		}
		list = append(list, text)
	}
	return strings.Join(list, " ")
}

func (c *smallClient) alarmTexts() string {
	alarms, err := (&history.Place{State: c.store, Shard: c.shard.ID, Device: c.e.id.Object()}).Alarms()
	if err != nil {
		c.t.Fatal(err)
	}
	var texts []string
	for _, a := range alarms {
		texts = append(texts, strings.ReplaceAll(a.Text, "/40000", "/o"))
	}
	slices.Sort(texts)
	return strings.Join(texts, " ")
}

func (c *smallClient) expect(holds, alarms string) {
	c.t.Helper()
	if got := c.holds(); got != holds {
		c.t.Errorf("the device holds %q, want %q, after\n%s", got, holds, strings.Join(c.requests(), "\n"))
	}
	if got := c.alarmTexts(); got != alarms {
		c.t.Errorf("the alarms say %q, want %q", got, alarms)
	}
}

// expectRequests compares the requests since the last call.
func (c *smallClient) expectRequests(want ...string) {
	c.t.Helper()
	if got := c.requests(); !slices.Equal(got, want) {
		c.t.Errorf("the device was asked %q, want %q", got, want)
	}
	c.log = nil
}
