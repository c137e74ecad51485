package operationview

import "dormouse/node/ui/web"

// Actions holds the form actions of every page that shows operations of a device: "run" queues a command, and "back"
// cancels an operation.
var Actions = map[string]web.FormAction{"run": runCommandLine, "back": Cancel}

// SubmitCommand queues a command text for the page's device. It returns the page's URL without the query string, so
// that the redirect to this URL closes any open form.
func SubmitCommand(v *web.Visit, text string) (string, error) {
	_, err := QueueCommand(v, v.PathValue("id"), text)
	return v.URL.Path, err
}

func runCommandLine(v *web.Visit) (string, error) { return SubmitCommand(v, v.PostFormValue("line")) }

// Cancel is the form action that cancels the operation whose ID is in the field "operation".
func Cancel(v *web.Visit) (string, error) {
	return v.URL.RequestURI(), v.API().CancelOperation(v.Context(), v.PostFormValue("operation"))
}
