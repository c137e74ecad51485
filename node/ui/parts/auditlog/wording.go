package auditlog

import "dormouse/node/ui/web"

// A Wording tells how the audit entries about one area's records are put into words. All fields are
// optional. Without a wording, the activity "streetLamp.created" is shown as "created the street lamp".
//
// The kind of an entry is the part of its activity before the dot, and the verb is the rest.
type Wording struct {
	// Phrases holds what the user did, by activity. A phrase that ends with a full stop is a complete
	// sentence, so no name follows it.
	Phrases map[string]string
	// Pages holds, by kind, a URL prefix relative to web.Root. Appending the name of an entry's subject to
	// the prefix gives the URL of the subject's page.
	Pages map[string]string
	// Details holds, by kind, a function that returns the end of the sentence. It is not called for the
	// verb "changed", whose sentence lists the changes.
	Details map[string]func(r *Record) string
	// Reword holds, by kind, a function that improves the finished sentence. It is not called for a
	// phrase that is a complete sentence.
	Reword map[string]func(r *Record, verb string, line *Line)
	// AddNames replaces identifiers in all sentences of a page by names that it reads from the API.
	AddNames func(v *web.Visit, lines []Line)
}

// A Vocabulary holds the wordings of all areas.
type Vocabulary []Wording

// PassTo converts a page function that needs the vocabulary into a function that fits the field web.Page.Show.
func (all Vocabulary) PassTo(show func(*web.Visit, Vocabulary) (web.View, error)) func(*web.Visit) (web.View, error) {
	return func(v *web.Visit) (web.View, error) { return show(v, all) }
}

// phrase returns the special wording of an activity, or "" if the default wording applies.
func (all Vocabulary) phrase(activity string) string {
	for _, w := range all {
		if text := w.Phrases[activity]; text != "" {
			return text
		}
	}
	return auditPhrases[activity]
}

// pagePrefix returns the URL prefix of the pages for one kind of subject, or "" if such subjects have no pages.
func (all Vocabulary) pagePrefix(kind string) string {
	for _, w := range all {
		if prefix := w.Pages[kind]; prefix != "" {
			return prefix
		}
	}
	return auditPages[kind]
}
