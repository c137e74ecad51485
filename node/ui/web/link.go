package web

// Link is a link with its text.
type Link struct{ Name, Address string }

// Tab is a link in a row of tabs, with an optional count.
type Tab struct {
	ID, Name, Address string
	Count             string
	Here              bool
}
