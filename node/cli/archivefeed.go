package cli

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"time"

	"dormouse/codec/series"
	"dormouse/internal/domain/retraction"
	"dormouse/node/api"
	"dormouse/persistence/archive"
)

// feedTimeout ends a request to a node that has disappeared. The node itself works on one request for at most an hour.
const feedTimeout = 65 * time.Minute

// archiveFeed implements parquetarchive.Feed with the HTTP API of a node.
type archiveFeed struct{ node *nodeAPI }

func askFeed[T any](ctx context.Context, f archiveFeed, method, path string) (result T, err error) {
	ctx, cancel := context.WithTimeout(ctx, feedTimeout)
	defer cancel()
	body, err := f.node.stream(ctx, method, path, nil)
	if statusOf(err) >= http.StatusInternalServerError { // the message must not seem to be about the archive's storage
		return result, fmt.Errorf("the node at %s has failed: %w", f.node.base, err)
	}
	if err != nil {
		return result, err
	}
	defer body.Close()
	if err := json.NewDecoder(body).Decode(&result); err != nil {
		return result, fmt.Errorf("cannot read the response from %s: %w", f.node.base, err)
	}
	return result, nil
}

// archivePathOf returns the path of a route with the parameters that identify a tenant.
func archivePathOf(route string, t api.ArchiveTenant) string {
	return fmt.Sprintf("%s?tenantId=%s&tenantCreated=%d", route, url.QueryEscape(t.ID), t.Created)
}

func (f archiveFeed) Cluster(ctx context.Context) (api.ArchiveCluster, error) {
	return askFeed[api.ArchiveCluster](ctx, f, http.MethodGet, api.ArchivePath)
}

func (f archiveFeed) BeginRun(ctx context.Context) (api.ArchiveRun, error) {
	return askFeed[api.ArchiveRun](ctx, f, http.MethodPost, api.ArchiveRunsPath)
}

func (f archiveFeed) Retractions(ctx context.Context, shard int, after int64) (api.ArchiveRetractions, error) {
	path := fmt.Sprintf("%s?shard=%d&afterSequence=%d", api.ArchiveRetractionsPath, shard, after)
	return askFeed[api.ArchiveRetractions](ctx, f, http.MethodGet, path)
}

func (f archiveFeed) Cutoffs(ctx context.Context, after string) (api.ErasureList, error) {
	path := api.ErasuresPath
	if after != "" {
		path += "?after=" + url.QueryEscape(after)
	}
	return askFeed[api.ErasureList](ctx, f, http.MethodGet, path)
}

func (f archiveFeed) Periods(ctx context.Context, t api.ArchiveTenant) (api.ArchivePeriods, error) {
	return askFeed[api.ArchivePeriods](ctx, f, http.MethodGet, archivePathOf(api.ArchivePeriodsPath, t))
}

func (f archiveFeed) Days(ctx context.Context, t api.ArchiveTenant, period series.Bucket) (api.ArchiveDays, error) {
	path := fmt.Sprintf("%s&periodNumber=%d", archivePathOf(api.ArchiveDaysPath, t), period)
	return askFeed[api.ArchiveDays](ctx, f, http.MethodGet, path)
}

func (f archiveFeed) WriteDays(ctx context.Context, t api.ArchiveTenant, first retraction.Day, count int, store api.FileStorer) error {
	download := newBackupDownload(ctx) // it fails if the node falls silent
	defer download.Close()
	path := fmt.Sprintf("%s&dayNumber=%d&dayCount=%d", archivePathOf(api.ArchiveReadingsPath, t), first, count)
	response, err := f.node.client().Send(download.ctx, http.MethodGet, path, nil, nil)
	if err != nil {
		return f.node.explain(err)
	}
	download.body = response.Body
	err = storeFiles(download, response.Header.Get("Content-Type"), store)
	if errors.Is(err, archive.ErrIncomplete) {
		return fmt.Errorf("the readings of tenant %s for %s were cut off; the node's log has the reason", t.ID, first)
	}
	return err
}

// storeFiles stores each part of a multipart body. Any other body is one file, which is all that release 0.7.0 sends.
func storeFiles(body io.Reader, contentType string, store api.FileStorer) error {
	storeFrom := func(file io.Reader) error {
		return store(func(to io.Writer) error {
			_, err := io.Copy(to, file)
			return err
		})
	}
	_, parameters, _ := mime.ParseMediaType(contentType) // the caller checks the files
	if parameters["boundary"] == "" {
		return storeFrom(body)
	}
	parts := multipart.NewReader(bufio.NewReaderSize(body, exportBuffer), parameters["boundary"])
	for {
		part, err := parts.NextRawPart()
		if err == io.EOF {
			return nil
		}
		if err == nil {
			err = storeFrom(part)
		}
		if err != nil {
			return err
		}
	}
}
