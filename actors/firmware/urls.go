package firmware

import (
	"slices"

	"dormouse/actors/changelog"
)

// urls returns the job's fields that hold the address of a package, in a fixed order.
func (j *Job) urls() []*string {
	all := []*string{&j.Package.URL, &j.uri}
	if j.list != nil {
		for i := range j.list.items {
			all = append(all, &j.list.items[i].URL)
		}
	}
	return all
}

// WithoutCredentials returns a copy of the job in which the credentials in all URLs are redacted, and the original URLs.
// It returns nil if no URL has credentials.
func (j *Job) WithoutCredentials() (redacted *Job, originals []string) {
	hasCredentials := func(url *string) bool { return changelog.BlankURLs(*url) != *url }
	if !slices.ContainsFunc(j.urls(), hasCredentials) {
		return nil, nil
	}
	redacted = new(*j)
	if j.list != nil {
		redacted.list = new(*j.list)
		redacted.list.items = slices.Clone(j.list.items)
	}
	for _, url := range redacted.urls() {
		originals = append(originals, *url)
		*url = changelog.BlankURLs(*url)
	}
	for _, text := range []*string{&redacted.waiting, &redacted.lastFailure.text, &redacted.Verdict} {
		*text = changelog.BlankURLs(*text)
	}
	return redacted, originals
}

// RestoreCredentials reverses WithoutCredentials. It leaves a URL alone that has changed since, as after a restore.
func (j *Job) RestoreCredentials(originals []string) {
	for i, url := range j.urls() {
		if i < len(originals) && changelog.BlankURLs(originals[i]) == *url {
			*url = originals[i]
		}
	}
}
