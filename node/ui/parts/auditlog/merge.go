package auditlog

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/web/words"
)

// The API writes one audit entry for each record that changes. A single upload changes several records, so the pages
// merge its entries into one line. Only entries that directly follow each other in the log are merged.

// mergeRelatedLines replaces the lines that belong to one upload with a single line. lines[i] is the sentence of
// records[i], and both lists are ordered newest first.
func mergeRelatedLines(records []Record, lines []Line) (merged []Line) {
	for i := 0; i < len(lines); {
		line, n := mergePackageUpload(campaignview.Firmware, records[i:], lines[i:])
		if n == 0 {
			line, n = mergePackageUpload(campaignview.Software, records[i:], lines[i:])
		}
		if n == 0 {
			line, n = mergeTypeChange(records[i:], lines[i:])
		}
		line.Changes = nil
		for _, part := range lines[i : i+n] {
			line.Changes = append(line.Changes, part.Changes...)
		}
		merged = append(merged, line)
		i += n
	}
	return merged
}

// sameRequester reports whether two entries were caused by the same user from the same address, at most d apart.
func sameRequester(a, b *Line, d time.Duration) bool {
	return a.Who == b.Who && a.From == b.From && a.At.Sub(b.At).Abs() <= d
}

// mergePackageUpload checks whether the list begins with the entries of an upload that added a version to a package
// repository. If so, it returns one line for these n entries. Otherwise n is 0. From newest to oldest, the entries
// record the version's links to its package and its file, the creation of the version, the creation of the package if
// it is new, and the creation of the file.
func mergePackageUpload(r campaignview.Repository, records []Record, lines []Line) (line Line, n int) {
	// consume moves n past the next entry if that entry matches, and reports whether it did.
	consume := func(activity, objectType string) bool {
		matches := n < len(records) && records[n].Activity == activity &&
			(objectType == "" || records[n].Value("type") == objectType) &&
			sameRequester(&lines[0], &lines[n], 10*time.Second)
		if matches {
			n++
		}
		return matches
	}
	if !consume("child.added", "") {
		return line, 0
	}
	hasFile := consume("child.added", "")
	if !consume("object.created", r.VersionType) || hasFile && records[1].Source.ID != records[2].Source.ID {
		return line, 0
	}
	var added platform.FirmwareUpdate
	// If the entry lacks the fragment, the line does not name the version.
	_ = json.Unmarshal([]byte(records[n-1].Value(r.PackageType)), &added)
	line = lines[0]
	line.Did = "added a version to the " + r.Noun + " package"
	line.Detail = added.Version
	if consume("object.created", r.PackageType) {
		line.Did = "created the " + r.Noun + " package"
		line.What = lines[n-1].What
	}
	if hasFile && consume("binary.created", "") {
		line.Detail += ", from the file " + lines[n-1].What
	}
	return line, n
}

// mergeTypeChange checks whether the list begins with several entries that store or delete device types and their
// mappings. If so, it returns one line for these n entries. Otherwise it returns the first line unchanged, and n is 1.
func mergeTypeChange(records []Record, lines []Line) (line Line, n int) {
	line = lines[0]
	verb := "stored "
	activities := []string{"deviceProtocol.created", "deviceProtocol.changed", "resourceMapping.created"}
	if strings.HasSuffix(records[0].Activity, ".removed") {
		verb = "deleted "
		activities = []string{"deviceProtocol.removed", "resourceMapping.removed"}
	}
	var types, resources []string
	for ; n < len(records) && slices.Contains(activities, records[n].Activity) &&
		sameRequester(&line, &lines[n], time.Second); n++ {
		if name := records[n].Details.Name; records[n].Details.Kind == "deviceProtocol" {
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
	line.What = ""
	line.Address = ""
	line.Detail = strings.Join(slices.Concat(types, resources), ", ")
	return line, n
}
