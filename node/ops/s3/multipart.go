package s3

import (
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"io"

	"github.com/minio/minio-go/v7"
)

// maxParts is the number of parts that S3 allows in one upload.
const maxParts = 10_000

// PutInParts creates or replaces an object with a multipart upload. The parts have partSize bytes, for which S3 requires
// at least 5 MiB, or more if there would be too many parts. The object changes only when all parts have arrived.
//
// A failed or repeated request can leave an unfinished upload behind, whose parts are billed until AbortUploads is called.
func (s *Store) PutInParts(ctx context.Context, name string, content *io.SectionReader, partSize int64) error {
	var upload string
	err := s.request(ctx, "write "+name, func(ctx context.Context) (err error) {
		upload, err = s.client.NewMultipartUpload(ctx, s.Bucket, s.Prefix+name, minio.PutObjectOptions{})
		return err
	})
	if err != nil {
		return err
	}
	partSize = max(partSize, content.Size()/maxParts+1)
	var parts []minio.CompletePart
	for offset := int64(0); offset < content.Size(); offset += partSize {
		part := minio.CompletePart{PartNumber: len(parts) + 1}
		part.ETag, err = s.putPart(ctx, name, upload, part.PartNumber, io.NewSectionReader(content, offset, min(partSize, content.Size()-offset)))
		if err != nil {
			return err
		}
		parts = append(parts, part)
	}
	return s.request(ctx, "write "+name, func(ctx context.Context) error {
		_, err := s.client.CompleteMultipartUpload(ctx, s.Bucket, s.Prefix+name, upload, parts, minio.PutObjectOptions{})
		return err
	})
}

// putPart sends one part with the same checksums as Put.
func (s *Store) putPart(ctx context.Context, name, upload string, number int, content *io.SectionReader) (etag string, err error) {
	checksum := md5.New()
	signed := sha256.New()
	_, err = io.Copy(io.MultiWriter(checksum, signed), content)
	if err != nil {
		return "", err
	}
	options := minio.PutObjectPartOptions{
		Md5Base64: base64.StdEncoding.EncodeToString(checksum.Sum(nil)), Sha256Hex: hex.EncodeToString(signed.Sum(nil)), DisableContentSha256: true,
	}
	err = s.request(ctx, "write "+name, func(ctx context.Context) error {
		body := io.NewSectionReader(content, 0, content.Size())
		part, err := s.client.PutObjectPart(ctx, s.Bucket, s.Prefix+name, upload, number, body, content.Size(), options)
		etag = part.ETag
		return err
	})
	return etag, err
}

// AbortUploads deletes the unfinished multipart uploads of one object. It needs the object's name, because MinIO does
// not list the uploads below a prefix.
func (s *Store) AbortUploads(ctx context.Context, name string) error {
	return s.request(ctx, "delete the unfinished uploads of "+name, func(ctx context.Context) error {
		for page := (minio.ListMultipartUploadsResult{IsTruncated: true}); page.IsTruncated; {
			var err error
			page, err = s.client.ListMultipartUploads(ctx, s.Bucket, s.Prefix+name, page.NextKeyMarker, page.NextUploadIDMarker, "", 0)
			for _, upload := range page.Uploads {
				if err == nil && upload.Key == s.Prefix+name {
					err = unlessUploadHasEnded(s.client.AbortMultipartUpload(ctx, s.Bucket, upload.Key, upload.UploadID))
				}
			}
			if err != nil {
				return unlessUploadHasEnded(err)
			}
		}
		return nil
	})
}

func unlessUploadHasEnded(err error) error {
	if minio.ToErrorResponse(err).Code == minio.NoSuchUpload {
		return nil
	}
	return err
}
