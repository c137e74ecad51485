package archivetest

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"dormouse/internal/testkit/s3test"
)

// measureBulky stores measurements with 900 values each, whose units add about 650 kB that cannot be compressed.
func (s *site) measureBulky(device string, daysAgo, count int) {
	for range count {
		var values []string
		for i := range 900 {
			unit := make([]byte, 750)
			_, _ = rand.Read(unit) // it never fails
			values = append(values, fmt.Sprintf(`"s%d":{"value":1,"unit":%q}`, i, base64.StdEncoding.EncodeToString(unit)))
		}
		s.call("", http.MethodPost, "/measurement/measurements",
			fmt.Sprintf(`{"source":{"id":%q},"type":"meter","time":%q,"m":{%s}}`, device, s.at(daysAgo), strings.Join(values, ",")))
	}
}

func TestALargeDayIsUploadedInPartsAndAKilledUploadIsCleanedUp(t *testing.T) {
	s := newSite(t)
	server := s3test.StartMinIO(t)
	address, err := url.Parse(server.URL)
	s.check(err)
	bucket, err := minio.NewCore(address.Host, &minio.Options{Creds: credentials.NewStaticV4(s3test.AccessKey, s3test.SecretKey, ""), Region: "us-east-1"})
	s.check(err)
	const location = "s3://" + s3test.Bucket + "/readings/"
	key := "readings/tenant=management/day=" + s.at(3)[:10] + "/readings.parquet"
	unfinished := func() int {
		page, err := bucket.ListMultipartUploads(t.Context(), s3test.Bucket, key, "", "", "", 0)
		s.check(err)
		return len(page.Uploads)
	}

	// The proxy holds the first request for a second part until its sender has died.
	secondPart := make(chan struct{})
	var hasHeld atomic.Bool
	forward := httputil.NewSingleHostReverseProxy(address)
	killed := make(chan struct{})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("partNumber") == "2" && hasHeld.CompareAndSwap(false, true) {
			close(secondPart)
			<-killed
			return
		}
		forward.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	s = s.with(server.Env()...).with("AWS_ENDPOINT_URL=" + proxy.URL)

	one := s.addDevice("one")
	s.measureBulky(one, 3, 15)
	s.measure("", one, 2, 7)
	c := exec.Command(s.program, "archive", location)
	c.Env = s.env
	s.check(c.Start())
	go func() {
		_ = c.Wait() // it reports the signal
		close(killed)
	}()
	select {
	case <-secondPart:
		s.check(c.Process.Kill())
		<-killed
	case <-killed:
		t.Fatal("the run has ended without a second part")
	}
	_, err = bucket.StatObject(t.Context(), s3test.Bucket, key, minio.StatObjectOptions{})
	if unfinished() != 1 || err == nil {
		t.Fatalf("the killed run has left %d uploads, and looking for the file returns %v", unfinished(), err)
	}

	s.run(0, "Files written: 2,", "archive", location)
	s.measure("", one, 3, 100)
	s.run(0, "added: 1,", "archive", location)
	s.run(0, "up to date", "archive", location)
	info, err := bucket.StatObject(t.Context(), s3test.Bucket, key, minio.StatObjectOptions{})
	if err != nil || !strings.HasSuffix(info.ETag, "-2") || unfinished() != 0 {
		t.Fatalf("the file has the ETag %q (%v), and %d uploads are unfinished", info.ETag, err, unfinished())
	}
	copied := t.TempDir()
	s.check(bucket.FGetObject(t.Context(), s3test.Bucket, key, filepath.Join(copied, "readings.parquet"), minio.GetObjectOptions{}))
	s.query(copied, "SELECT count(*), sum(value), count(DISTINCT unit), max(length(unit)) FROM readings", "13501,13600.0,13501,1000")
}
