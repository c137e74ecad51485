package audit

import (
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/web"
)

// maxBatch is the largest number of entries in one response of the API.
const maxBatch = 2000

// selection holds the filters of the page and of its download.
type selection struct {
	query   url.Values // the filters that the API applies
	matches func(*auditlog.Record) bool
}

func newSelection(v *web.Visit, vocabulary auditlog.Vocabulary) (*selection, error) {
	params := v.URL.Query()
	query := url.Values{"user": {strings.ToLower(strings.TrimSpace(params.Get("user")))}}
	for daysLater, name := range [][2]string{{"from", "dateFrom"}, {"until", "dateTo"}} { // the last day is included
		text := params.Get(name[0])
		if text == "" {
			continue
		}
		day, err := time.ParseInLocation(time.DateOnly, text, web.ZoneOf(v.Clock))
		if err != nil {
			return nil, web.InvalidInput("“%s” is not a valid date. Enter a date such as 2027-03-01.", text)
		}
		query.Set(name[1], day.AddDate(0, 0, daysLater).Format(time.RFC3339))
	}
	for _, topic := range auditTopics {
		if topic.id == params.Get("topic") {
			query.Set("activity", topic.activities)
		}
	}
	return &selection{query, auditlog.NewSearch(v, vocabulary, params.Get("q")).Matches}, nil
}

// read returns up to limit selected entries from a cursor on, and the cursor that follows them, which is "" at the end of
// the log.
func (s *selection) read(v *web.Visit, cursor string, limit int) (found []auditlog.Record, next string, err error) {
	for size := limit; ; size = min(4*size, maxBatch) {
		batch, next, err := s.readBatch(v, cursor, size)
		if err != nil {
			return nil, "", err
		}
		for i := range batch {
			if s.matches(&batch[i]) {
				found = append(found, batch[i])
			}
			if len(found) == limit && i+1 < len(batch) { // only a batch that ends here has the right cursor
				_, next, err = s.readBatch(v, cursor, i+1)
				break
			}
		}
		if next == "" || len(found) == limit {
			return found, next, err
		}
		cursor = next
	}
}

func (s *selection) readBatch(v *web.Visit, cursor string, size int) ([]auditlog.Record, string, error) {
	s.query.Set("pageSize", strconv.Itoa(size))
	s.query.Del("cursor")
	if cursor != "" {
		s.query.Set("cursor", cursor)
	}
	return web.GetListPage[auditlog.Record](v, platform.AuditPath, platform.AuditRecordsList, s.query)
}
