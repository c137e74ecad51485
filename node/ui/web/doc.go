// Package web serves pages. It signs users in, checks their sessions and XSRF tokens, runs the actions
// of posted forms, renders pages in the common layout, and keeps open pages up to date. It knows no
// particular page: each Area declares its own, and a Catalog merges them.
//
// The function of a Page receives a Visit, which is one request together with its user. The function
// calls the API through the Visit, and returns a View, which names a template and its data.
//
// All templates form one set, so their names must be unique. The template of a page sees a Frame,
// whose field Page holds the data of the View.
package web
