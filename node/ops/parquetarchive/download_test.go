package parquetarchive

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"dormouse/node/api"
	"dormouse/node/core/readingfile"
)

// alteredCluster is a cluster whose files come from a function.
type alteredCluster struct {
	*cluster
	writeDays func(t api.ArchiveTenant, first day, count int, store api.FileStorer) error
}

func (c alteredCluster) WriteDays(_ context.Context, t api.ArchiveTenant, first day, count int, store api.FileStorer) error {
	return c.writeDays(t, first, count, store)
}

func fileOf(t *testing.T, rows []row) []byte {
	t.Helper()
	var content bytes.Buffer
	file := readingfile.NewWriter(&content)
	for i := range rows {
		err := file.Write(&rows[i])
		if err != nil {
			t.Fatal(err)
		}
	}
	err := file.Close()
	if err != nil {
		t.Fatal(err)
	}
	return content.Bytes()
}

func TestANewDayIsStoredAsSentButOnlyIfItCanBeMerged(t *testing.T) {
	c := newCluster("a")
	first := c.add("a", 1, firstDay.Start(), 1).row
	second := c.add("a", 2, firstDay.Start(), 2).row
	intact := fileOf(t, []row{first, second})
	damaged := slices.Clone(intact)
	damaged[50] ^= 1 // in the first page
	store := newStore()
	send := func(file []byte) error {
		_, err := Run(t.Context(), Options{Store: store, Feed: alteredCluster{c, func(_ api.ArchiveTenant, _ day, _ int, store api.FileStorer) error {
			return store(func(to io.Writer) error {
				_, err := to.Write(file)
				return err
			})
		}}})
		return err
	}
	for name, file := range map[string][]byte{"unsorted": fileOf(t, []row{second, first}), "damaged": damaged, "cut off": intact[:len(intact)-1]} {
		err := send(file)
		if err == nil || !strings.Contains(err.Error(), "the node has sent an unusable file") {
			t.Errorf("a file that is %s gives %v", name, err)
		}
		wantValues(t, store, "")
	}
	marked := slices.Concat([]byte("MARK"), intact[4:]) // no reader needs the first bytes, and a merge would replace them
	err := send(marked)
	if err != nil || !bytes.Equal(store.objects[(&partition{Name: "a"}).file(firstDay)], marked) {
		t.Errorf("the node's file was not stored: %v", err)
	}
}

func TestANewDayLacksErasedReadingsThatTheClusterStillHas(t *testing.T) {
	c := newCluster("a")
	c.erase("a", 1, firstDay.Start()+1)
	c.add("a", 1, firstDay.Start(), 1)
	c.add("a", 1, firstDay.Start()+1, 2)
	store := newStore()
	mustRun(t, c, store)
	wantValues(t, store, "a:2")
}

func TestConsecutiveDaysShareARequest(t *testing.T) {
	for _, test := range []struct {
		name             string
		most             int // the days in one response
		damaged          day // fails each request that covers it
		requests, values string
	}{
		{"usually", 32, -1, "a0+3 a4+1 b1+2 a40+1", "a:0 a:1 a:2 a:4 a:40 b:1 b:2"},
		{"with release 0.7.0", 1, -1, "a0+3 a1+2 a2+1 a4+1 b1+2 b2+1 a40+1", "a:0 a:1 a:2 a:4 a:40 b:1 b:2"},
		{"with a damaged day", 32, 1, "a0+3 a0+1 a1+1 a2+1 a4+1 b1+1 b2+1 a40+1", "a:0 a:2 a:4 a:40 b:2"},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newCluster("a", "b")
			for _, d := range []day{0, 1, 2, 4, 40} {
				c.add("a", 1, (firstDay + d).Start(), int64(d))
			}
			for _, d := range []day{1, 2} {
				c.add("b", 2, (firstDay + d).Start(), int64(d))
			}
			var requests []string
			feed := alteredCluster{c, func(tenant api.ArchiveTenant, first day, count int, store api.FileStorer) error {
				requests = append(requests, fmt.Sprintf("%s%d+%d", tenant.ID, first-firstDay, count))
				if first <= firstDay+test.damaged && firstDay+test.damaged < first+day(count) {
					return errFaulty
				}
				return c.WriteDays(t.Context(), tenant, first, min(count, test.most), store)
			}}
			store := newStore()
			_, err := Run(t.Context(), Options{Feed: feed, Store: store})
			if (err != nil) != (test.damaged >= 0) || strings.Join(requests, " ") != test.requests {
				t.Errorf("the requests are %q, and the run returns %v", requests, err)
			}
			wantValues(t, store, test.values)
		})
	}
}
