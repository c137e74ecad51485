package admin_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
)

func TestLargePageIsRefusedWithASizeThatFits(t *testing.T) {
	if testing.Short() {
		t.Skip("it is long: make integration runs it")
	}
	w, fill := inhabited(t, "")
	body := fmt.Sprintf(`{"source":{"id":%q},"time":%q,"type":"large","text":"x","note":%q}`, fill["id"], time.Now().Format(time.RFC3339), strings.Repeat("x", 1_000_000))
	for range 35 {
		w.want(201, "POST", platform.EventsPath, body)
	}
	path := platform.EventsPath + "?type=large&pageSize="
	r := w.want(422, "GET", path+"2000", "")
	if fits := r.header.Get(api.MaxPageSizeHeader); fits != "33" || !strings.Contains(r.body, "pageSize=33") {
		t.Errorf("%s fit: %s", fits, r.body)
	}
	if n := strings.Count(w.want(200, "GET", path+"33", "", "Accept-Encoding: identity").body, `"note"`); n != 33 {
		t.Errorf("the page that fits has %d events", n)
	}
}

func TestTimeZone(t *testing.T) {
	w, fill := inhabited(t, "")
	day := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -3)
	for hour := -12; hour < 24; hour++ {
		w.want(201, "POST", platform.MeasurementsPath, fmt.Sprintf(`{"source":{"id":%q},"time":%q,"type":"m","m":{"v":{"value":1}}}`, fill["id"], day.Add(time.Duration(hour)*time.Hour).Format(time.RFC3339)))
	}
	query := "?source=" + fill["id"] + "&dateFrom=" + day.Format(time.DateOnly) + "&dateTo=" + day.AddDate(0, 0, 1).Format(time.DateOnly) + "&timeZone="
	sums := platform.MeasurementsPath + "/series" + query
	want := fmt.Sprintf(`{"values":{"%s":[{"sum":24}]}`, platform.AppendTime(nil, day.Add(-9*time.Hour)))
	for _, rest := range []string{"Asia/Tokyo&aggregationInterval=1d", "Asia/Tokyo&aggregationType=DAILY", "+09:00&aggregationType=DAILY"} {
		if got := w.want(200, "GET", sums+rest+"&aggregationFunction=sum", "").body; !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s", rest, got)
		}
	}
	for _, zone := range []string{"Mars/Olympus", "Local", "../x"} {
		w.want(400, "GET", sums+zone, "")
	}
	if got := w.want(200, "GET", platform.MeasurementsPath+query+"Asia/Tokyo&format=csv", "").body; !strings.Contains(got, "\n"+day.Format(time.DateOnly)+"T00:00:00.000+09:00,") {
		t.Errorf("the table: %s", got)
	}
}

func TestAuditPages(t *testing.T) {
	w, _ := inhabited(t, "")
	all := strings.Fields(w.listed(platform.AuditPath+"?pageSize=2000", platform.AuditRecordsList, "id"))
	for _, total := range []string{"false", "true"} {
		var got []string
		for next := platform.AuditPath + "?pageSize=2&withTotalElements=" + total; next != ""; {
			page := w.page(next, platform.AuditRecordsList)
			for _, item := range page.Items {
				got = append(got, member(t, string(item), "id"))
			}
			if next = strings.TrimPrefix(page.Next, w.url); total == "true" && page.Statistics.TotalElements != int64(len(all)) {
				t.Errorf("a total of %d, want %d", page.Statistics.TotalElements, len(all))
			}
		}
		if !slices.Equal(got, all) {
			t.Errorf("by cursor %q, want %q", got, all)
		}
	}
	if got := w.listed(platform.AuditPath+"?pageSize=2&currentPage=2", platform.AuditRecordsList, "id"); got != strings.Join(all[2:4], " ") {
		t.Errorf("the second page is %s", got)
	}
}

func TestATableOfMeasurementsIsWhole(t *testing.T) {
	suite.Integration(t)
	w, fill := inhabited(t, "")
	start := time.Now().UTC().Add(-24 * time.Hour)
	post := func(first, count int) {
		items := make([]string, count)
		for i := range items {
			at := start.Add(time.Duration(first+i) * time.Second).Format(time.RFC3339)
			items[i] = fmt.Sprintf(`{"source":{"id":%q},"time":%q,"type":"many","many":{"v":{"value":1}}}`, fill["id"], at)
		}
		w.want(201, "POST", platform.MeasurementsPath, `{"measurements":[`+strings.Join(items, ",")+`]}`)
	}
	const count = 51_000
	for first := 0; first < count; first += 1000 {
		post(first, 1000)
	}
	path := platform.MeasurementsPath + "?type=many&format=csv"
	for query, want := range map[string]int{"": count, "&currentPage=2": count - platform.DefaultPageSize} {
		file := w.want(200, "GET", path+query, "", "Accept-Encoding: identity").body
		if rows := strings.Count(file, "many.v"); rows != want {
			t.Errorf("the file%s has %d rows, want %d", query, rows, want)
		}
	}
	if w.want(200, "GET", path+"&pageSize=2000", "").header.Get("Link") == "" {
		t.Error("a page of the table has no link to the next page")
	}
}

func TestConcurrentPagesDoNotShareTheirMemory(t *testing.T) {
	w := newWorld(t)
	for i := range 40 {
		w.object(fmt.Sprint("object ", i))
	}
	var clients sync.WaitGroup
	for _, size := range []int{1, 5, 17, 40} {
		path := fmt.Sprint(platform.ObjectsPath, "?pageSize=", size)
		want := w.want(200, "GET", path, "").body
		clients.Go(func() {
			for range 20 {
				if got := w.do("GET", path, "", "Accept-Encoding: identity").body; got != want {
					t.Errorf("%s: got %.200s, want %.200s", path, got, want)
				}
			}
		})
	}
	clients.Wait()
}
