package auditlog

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"dormouse/node/ui/internal/kit/packagerepo"
	"dormouse/node/ui/words"
)

// The API has an audit entry for each record that changes. One upload changes several, so the pages
// fold its entries into one line. They do so only for entries that follow each other directly.

// foldAuditLines replaces the lines of each upload by one. lines[i] is the sentence of records[i],
// and both are newest first.
func foldAuditLines(records []Record, lines []Line) (folded []Line) {
	for i := 0; i < len(lines); {
		line, n := foldPackageUpload(packagerepo.Firmware, records[i:], lines[i:])
		if n == 0 {
			line, n = foldPackageUpload(packagerepo.Software, records[i:], lines[i:])
		}
		if n == 0 {
			line, n = foldTypeChange(records[i:], lines[i:])
		}
		folded, i = append(folded, line), i+n
	}
	return folded
}

// sameRequester reports whether two entries are of one user and address, and at most d apart.
func sameRequester(a, b *Line, d time.Duration) bool {
	return a.Who == b.Who && a.From == b.From && a.At.Sub(b.At).Abs() <= d
}

// foldPackageUpload returns one line for the n entries with which the list begins, if they add a
// version to a repository: its links to package and file, the version, a new package, and the file.
// Otherwise n is 0.
func foldPackageUpload(r packagerepo.Repository, records []Record, lines []Line) (line Line, n int) {
	next := func(activity, objectType string) bool {
		is := n < len(records) && records[n].Activity == activity &&
			(objectType == "" || records[n].Value("type") == objectType) &&
			sameRequester(&lines[0], &lines[n], 10*time.Second)
		if is {
			n++
		}
		return is
	}
	if !next("child.added", "") {
		return line, 0
	}
	hasFile := next("child.added", "")
	if !next("object.created", r.VersionType) || hasFile && records[1].Source.ID != records[2].Source.ID {
		return line, 0
	}
	var added struct{ Version string }
	_ = json.Unmarshal([]byte(records[n-1].Value(r.PackageType)), &added) // without it the line names no version
	line = lines[0]
	line.Did, line.Detail = "added a version to the "+r.Noun+" package", added.Version
	if next("object.created", r.PackageType) {
		line.Did, line.What = "created the "+r.Noun+" package", lines[n-1].What
	}
	if hasFile && next("binary.created", "") {
		line.Detail += ", from the file " + lines[n-1].What
	}
	return line, n
}

// foldTypeChange returns one line for the n entries with which the list begins, if they store or
// delete device types with their mappings. Otherwise it returns the first line, and n is 1.
func foldTypeChange(records []Record, lines []Line) (line Line, n int) {
	line = lines[0]
	verb, activities := "stored ", []string{"deviceProtocol.created", "deviceProtocol.changed", "resourceMapping.created"}
	if strings.HasSuffix(records[0].Activity, ".removed") {
		verb, activities = "deleted ", []string{"deviceProtocol.removed", "resourceMapping.removed"}
	}
	var types, resources []string
	for ; n < len(records) && slices.Contains(activities, records[n].Activity) &&
		sameRequester(&line, &lines[n], time.Second); n++ {
		subject, _, _ := strings.Cut(records[n].Text, " from ")
		if kind, name, _ := strings.Cut(subject, "/"); kind == "deviceProtocol" {
			types = append(types, strings.TrimSpace(records[n].Value("name")+" "+name))
		} else {
			resources = append(resources, name)
		}
	}
	if n < 2 {
		return line, 1
	}
	slices.Reverse(types)
	slices.Reverse(resources)
	var counts []string
	if len(types) > 0 {
		counts = append(counts, words.Count(int64(len(types)), "device type"))
	}
	if len(resources) > 0 {
		counts = append(counts, words.Count(int64(len(resources)), "mapping"))
	}
	line.Did = verb + strings.Join(counts, " and ")
	line.What, line.Address, line.Detail = "", "", strings.Join(slices.Concat(types, resources), ", ")
	return line, n
}
