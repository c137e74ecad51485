package admin

import (
	"bytes"
	"io"
	"net/http"
	"slices"
)

// actsOnMany lists the routes that can affect many devices, and that do not select them with query parameters. Like
// the routes that do, they reject any part of a request that they would ignore, because the client may have meant
// that part to narrow the selection.
var actsOnMany = []string{
	"createBulkOperation", "updateBulkOperation", "cancelBulkOperation", "cancelOperations",
	"createCampaign", "updateCampaign", "startCampaign", "resumeCampaign", "stopCampaign",
	"excludeFromCampaign", "shelveAlarmRule", "retryDeadValues", "deleteDeadLetters",
	"rewindSubscription", "sendReport", "runSchedule",
}

// maxEmptyBody is the length in bytes above which a request body never counts as empty.
const maxEmptyBody = 64

// hasContent reports whether a request has a body other than the {} or null that some clients send in place of
// none. The body can still be read afterwards.
func hasContent(r *http.Request) bool {
	if r.Body == nil {
		return false
	}
	start, err := io.ReadAll(io.LimitReader(r.Body, maxEmptyBody+1))
	r.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(start), r.Body), r.Body}
	text := string(bytes.Join(bytes.Fields(start), nil))
	return err != nil || len(start) > maxEmptyBody || !slices.Contains([]string{"", "{}", "null"}, text)
}
