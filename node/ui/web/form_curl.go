package web

// CurlCommand returns an API request as a curl command, for the template "as-command".
func CurlCommand(v *Visit, method, path string, body any) string {
	return (&APIChange{Method: method, Path: path, Body: body}).Curl(v)
}
