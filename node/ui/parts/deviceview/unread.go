package deviceview

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
)

// A cookie remembers the newest operation result that the user has seen for each device. It holds entries of
// the form "DEVICE.MILLISECONDS" joined by "-", with the most recently visited device first. Because this
// state is in the browser, viewing a page writes nothing to the cluster, and every node computes the same
// count.
const (
	// seenCookie is the name of the cookie.
	seenCookie = "dormouse-seen"
	// maxSeenDevices limits the devices in the cookie.
	maxSeenDevices = 32
	// defaultUnreadAge is how long a result counts as unread on a device that is not in the cookie.
	defaultUnreadAge = 24 * time.Hour
	// maxUnread is the largest count of unread results that a tab shows.
	maxUnread = 25
)

// seenEntries returns the entries of the cookie, each "DEVICE.MILLISECONDS".
func seenEntries(v *web.Visit) []string {
	c, err := v.Cookie(seenCookie)
	if err != nil {
		return nil
	}
	return strings.Split(c.Value, "-")
}

// LastSeen returns the time, in Unix milliseconds, of the newest operation result of a device that the user
// has seen. For a device that is not in the cookie, it returns defaultUnreadAge before now, rounded down to
// the hour.
func LastSeen(v *web.Visit, device string) int64 {
	for _, mark := range seenEntries(v) {
		if text, found := strings.CutPrefix(mark, device+"."); found {
			if ms, err := strconv.ParseInt(text, 10, 64); err == nil {
				return ms
			}
		}
	}
	return v.Clock.Now.Add(-defaultUnreadAge).Truncate(time.Hour).UnixMilli()
}

// MarkSeen sets the cookie so that these results count as seen. It also returns the cookie: an
// event stream cannot set one, so it passes the cookie to page.js in data-cookie.
func MarkSeen(v *web.Visit, device string, shown []operationview.Operation) string {
	newest := LastSeen(v, device)
	for i := range shown {
		if shown[i].Ended() {
			newest = max(newest, shown[i].Updated.UnixMilli())
		}
	}
	marks := slices.DeleteFunc(seenEntries(v), func(mark string) bool { return strings.HasPrefix(mark, device+".") })
	marks = slices.Insert(marks, 0, device+"."+strconv.FormatInt(newest, 10))
	c := http.Cookie{
		Name: seenCookie, Value: strings.Join(marks[:min(len(marks), maxSeenDevices)], "-"),
		Path: web.Root, MaxAge: 30 * 24 * 3600, SameSite: http.SameSiteLaxMode,
	}
	v.ResponseHeader.Add("Set-Cookie", c.String())
	return c.String()
}

// IsUnread reports whether the operation's result is newer than seen, in Unix ms. A cancelled
// operation has no result.
func IsUnread(o *operationview.Operation, seen int64) bool {
	return o.Ended() && !o.Cancelled() && o.Updated.UnixMilli() > seen
}

// unreadResults returns the count and the label for the tab Operations. Both are "" if nothing is
// unread, or if the operations cannot be read.
func unreadResults(v *web.Visit, device string) (count, means string) {
	list, err := operationview.LoadOfDevice(v, device, maxUnread+1)
	seen := LastSeen(v, device)
	n := len(slices.DeleteFunc(list, func(o operationview.Operation) bool { return !IsUnread(&o, seen) }))
	switch {
	case err != nil || n == 0:
		return "", ""
	case n > maxUnread:
		return strconv.Itoa(maxUnread) + "+", "unread"
	}
	return strconv.Itoa(n), "unread"
}
