// Package errortext rewrites error messages for display to users. Error messages begin with the name of
// their package, which is useful in a log but meaningless to a user. The package works on texts and
// does not modify error values, so errors.Is is not affected.
//
// The code in publicerror.go lets a failure of the node, such as damaged data, name its cause to clients. The text of any
// other failure may contain paths or the data of another tenant, and is therefore only logged.
package errortext
