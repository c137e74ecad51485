// Package ui is the web interface. The server renders whole pages, so they work without scripts. Pages get their
// data from the HTTP API through package client, inside the process and as the signed-in user. So a page cannot
// show or do anything that the API would reject for that user.
//
// A page is a function that loads and formats data, and a template beside that function. A form posts to the page's
// own URL. While a page is open, an event stream renders the page again and sends the live parts that changed.
//
// This package only puts the interface together:
//
//	areas.go            the list of all areas
//	alarms, devices, …  one package for each area; areas do not import each other
//	parts/…             what several areas show, such as the header of a device
//	web                 sessions, layout, rendering, forms, live updates and the API client
package ui
