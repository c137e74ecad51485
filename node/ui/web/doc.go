// Package web is the framework on which the pages of the web interface are built. It signs users in, checks their
// sessions and XSRF tokens, runs the actions of posted forms, renders pages in the common layout, and keeps open
// pages up to date.
//
// # Pages
//
// Each [Area] declares its own pages, and a [Catalog] merges them. The function of a [Page] receives a [Visit],
// which is one request together with its user. The function calls the API through the Visit, and returns a [View],
// which names a template and its data.
//
// All templates form one set, so their names must be unique. The template of a page sees a [Frame], whose field
// Page holds the data of the View.
//
// # Forms
//
// Every form is carried out once, however often it is submitted (submission.go). A form that is marked as an edit changes
// only what its user has changed (edit.go). A rejected form keeps its input, and shows the reasons beside its fields
// (rejectedform.go). A form that has succeeded says what it has done (outcome.go).
// These rules work on the rendered page, so they apply to the forms of all templates.
//
// [ChangeForm] is a short form that sends one API request, and [Input] describes a field of any form.
// An Input of the type "selection" is the control for selections of devices (selection.go).
// [Confirmation] is a confirmation page, and [HazardWarning] warns about a hazardous device command. A form can
// also show its request as a curl command.
//
// # Addresses
//
// Functions such as [DeviceURL] build the addresses of pages to which several areas link. An area cannot get them
// from the area that serves the page, because areas do not import each other.
//
// The stylesheets, scripts and images are embedded. The address of each file ([AssetAddress]) contains a hash of
// its content, so browsers may cache the file indefinitely.
//
// # Shared elements
//
// [DeviceLooks], [OperationLooks] and [SeverityLooks] define the icon, colour and word with which pages show the
// state of a device, the status of an operation and the severity of an alarm. The segments of a progress bar show
// how many devices have reached each outcome. [ParseTimeRange] reads the time range of a chart from a page's
// address, and [TimeAxis] and [RangeLinks] provide the chart's axis and the links to other ranges.
package web
