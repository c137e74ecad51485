// Package localpath tells the paths of local files from the URLs that other programs accept in their place. To the
// operating system, s3://bucket/ is a valid path below a directory named "s3:", so a program that does not check would
// report success and leave its output on the local disk. The package does not access any file.
package localpath

import (
	"fmt"
	"regexp"
	"strings"
)

// remote matches the beginning of a remote address. A colon alone is not enough, because file names often contain a
// time of day.
var remote = regexp.MustCompile(`(?i)^\s*(` +
	`[^/]+:/|` + // s3://bucket, file:/srv and host:/srv
	`[\w.-]+@[\w.-]+:(\D|$)|` + // user@host:backups
	`(s3|gs|b2|azure|swift|sftp|rclone|file|https?):)`) // s3:bucket

// Check returns an error if path is a URL or the address of a file on another machine. The error quotes only the part
// up to the first colon, because the rest may contain a password.
func Check(path string) error {
	if !remote.MatchString(path) {
		return nil
	}
	scheme, _, _ := strings.Cut(path, ":")
	return fmt.Errorf("%q is a URL or a remote address, but only a local path is supported here; "+
		"if a local file or directory really has that name, put ./ before it", scheme+":…")
}
