// Package errortext turns errors into texts that can be shown to users.
//
// Error messages begin with the name of their package, which is useful in a log but meaningless to a user. [Plain]
// removes these names. It works on texts and does not modify error values, so errors.Is is not affected.
//
// The text of a failure of the node may contain paths or the data of another tenant, and is therefore only logged.
// [WithPublicSentence] lets such a failure, for example damaged data, name its cause to clients.
package errortext
