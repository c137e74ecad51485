// Package errortext lets a failure of the node, for example damaged data, name its cause to clients.
//
// The text of such a failure may contain paths or the data of another tenant, and is therefore only logged.
// [WithPublicSentence] attaches a sentence that any client may see.
package errortext
