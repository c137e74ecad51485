// Package web serves pages. It signs users in, checks their sessions and XSRF tokens, runs the actions
// of posted forms, renders pages in the common layout, and keeps open pages up to date. It knows no
// particular page: each Area declares its own, and a Catalog merges them.
//
// The function of a Page receives a Visit, which is one request together with its user. The function
// calls the API through the Visit, and returns a View, which names a template and its data.
//
// All templates form one set, so their names must be unique. The template of a page sees a Frame,
// whose field Page holds the data of the View.
//
// The code in assets.go embeds and serves the stylesheets, scripts and images of the web interface. The
// address of each file contains a hash of its content, so browsers may cache the file indefinitely.
//
// The code in form*.go provides the building blocks of forms: short forms that send one API request, the
// fields of long forms, confirmation pages, and warnings about hazardous device commands.
// A form can also show its request as a curl command.
//
// The code in pageurl.go builds the addresses of pages to which several areas link. An area cannot get them
// from the area that serves the page, because areas do not import each other.
//
// The code in statelook*.go defines the icon, colour and word with which pages show the state of a device, the
// status of an operation and the severity of an alarm. It also draws the progress bar, whose segments show
// how many devices have reached each outcome.
//
// The code in timerange*.go parses the time range of a chart from a page's address, and builds the chart's
// time axis and the links to other ranges.
package web
