package ui

// valueKind is how the text of a field becomes JSON.
type valueKind int

const (
	textValue valueKind = iota
	numberValue
	switchValue
	listValue    // a line or a comma separates its texts
	headersValue // a line "Name: value" for each member
	percentValue
	timeValue  // in the user's zone
	wavesValue // a share or filter words on each line
)

// fieldSpec describes one field of a long form, such as that of a subscription or a campaign.
type fieldSpec struct {
	Label, Hint, Placeholder string
	Lines                    bool // it is a text area
	Options                  []inputOption
	kind                     valueKind
	secret                   bool // the API never returns it
}

// fieldFold is a group of fields that is folded away, unless one has a value or an error.
type fieldFold struct {
	Name    string
	Summary string // of its values, shown while it is closed
	Open    bool
	Fields  []fieldView
}

// fieldView is a field as the template "form-field" shows it.
type fieldView struct {
	fieldSpec
	Name, Value, Problem string
	Type                 string          // of the HTML input
	Chosen               map[string]bool // the kinds
	Removable, Remove    bool            // stored headers can be, and are to be, removed
}
