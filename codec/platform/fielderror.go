package platform

// FieldError says why one field of a request was rejected. An error response lists such errors in its JSON field
// "fieldErrors".
type FieldError struct {
	Field  string `json:"field"`  // the field's name or path, such as "waves[1].percent"
	Reason string `json:"reason"` // what is wrong with the field, without a final full stop
}
