package ui

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The browser remembers in a cookie up to which result the operations of a device were seen:
// "DEVICE.MILLISECONDS" for each, joined by "-", the last visited first. So looking writes
// nothing in the cluster, and the count is the same at every node.
const (
	seenCookie = "dormouse-seen"
	// maxSeen bounds the devices in the cookie.
	maxSeen = 32
	// unreadFor is how long a result counts as new on a device that is not in the cookie.
	unreadFor = 24 * time.Hour
	// maxUnread is where the count stops.
	maxUnread = 25
)

func (v *visit) seenMarks() []string {
	c, err := v.Cookie(seenCookie)
	if err != nil {
		return nil
	}
	return strings.Split(c.Value, "-")
}

// lastSeen is the time of the newest result of a device that the visitor saw, in Unix ms.
func (v *visit) lastSeen(device string) int64 {
	for _, mark := range v.seenMarks() {
		if text, found := strings.CutPrefix(mark, device+"."); found {
			if ms, err := strconv.ParseInt(text, 10, 64); err == nil {
				return ms
			}
		}
	}
	return v.clock.Now.Add(-unreadFor).Truncate(time.Hour).UnixMilli()
}

// markSeen notes that a page shows these results. It also returns the cookie: a stream cannot
// set one, so its live part hands it to page.js as data-cookie.
func (v *visit) markSeen(device string, shown []operation) string {
	newest := v.lastSeen(device)
	for i := range shown {
		if shown[i].Ended() {
			newest = max(newest, shown[i].Updated.UnixMilli())
		}
	}
	marks := slices.DeleteFunc(v.seenMarks(), func(mark string) bool { return strings.HasPrefix(mark, device+".") })
	marks = slices.Insert(marks, 0, device+"."+strconv.FormatInt(newest, 10))
	c := http.Cookie{
		Name: seenCookie, Value: strings.Join(marks[:min(len(marks), maxSeen)], "-"),
		Path: Root, MaxAge: 30 * 24 * 3600, SameSite: http.SameSiteLaxMode,
	}
	v.out.Add("Set-Cookie", c.String())
	return c.String()
}

// unread reports a result that came after seen. An operation that was taken back has none.
func (o *operation) unread(seen int64) bool {
	return o.Ended() && !o.takenBack() && o.Updated.UnixMilli() > seen
}

// unreadResults is the count on the tab Operations. A page does without it where the
// operations cannot be read.
func (v *visit) unreadResults(device string) (count, means string) {
	list, err := v.deviceOperations(device, maxUnread+1)
	seen := v.lastSeen(device)
	n := len(slices.DeleteFunc(list, func(o operation) bool { return !o.unread(seen) }))
	switch {
	case err != nil || n == 0:
		return "", ""
	case n > maxUnread:
		return strconv.Itoa(maxUnread) + "+", "unread"
	}
	return strconv.Itoa(n), "unread"
}
