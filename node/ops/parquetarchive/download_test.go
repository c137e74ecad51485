package parquetarchive

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"dormouse/codec/ids"
	"dormouse/internal/domain/retraction"
	"dormouse/node/api"
	"dormouse/node/core/readingfile"
)

// alteredCluster is a cluster whose files come from a function.
type alteredCluster struct {
	*cluster
	writeDay func(ctx context.Context, t api.ArchiveTenant, d day, to io.Writer) error
}

func (c alteredCluster) WriteDay(ctx context.Context, t api.ArchiveTenant, d day, to io.Writer) error {
	return c.writeDay(ctx, t, d, to)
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
		_, err := Run(t.Context(), Options{Store: store, Feed: alteredCluster{c, func(_ context.Context, _ api.ArchiveTenant, _ day, to io.Writer) error {
			_, err := to.Write(file)
			return err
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

func TestDaysAreDownloadedConcurrentlyButTheTenantsOfADayInTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster("a", "b")
		for i, tenant := range []string{"a", "b", "a"} {
			c.add(tenant, ids.Object(i+1), (firstDay + retraction.Day(i/2)).Start(), int64(i))
		}
		var mu sync.Mutex
		var begun []string
		release := make(chan struct{})
		feed := alteredCluster{c, func(ctx context.Context, tenant api.ArchiveTenant, d day, to io.Writer) error {
			mu.Lock()
			begun = append(begun, tenant.ID)
			mu.Unlock()
			<-release
			return c.WriteDay(ctx, tenant, d, to)
		}}
		go func() {
			synctest.Wait()
			if !slices.Equal(begun, []string{"a", "a"}) {
				t.Errorf("the downloads of %q have begun", begun)
			}
			close(release)
		}()
		store := newStore()
		_, err := Run(t.Context(), Options{Feed: feed, Store: store, DownloadsAhead: 2})
		if err != nil {
			t.Fatal(err)
		}
		wantValues(t, store, "a:0 a:2 b:1")
	})
}
