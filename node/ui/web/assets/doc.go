// Package assets embeds and serves the stylesheets, scripts and images of the web interface. The
// address of each file contains a hash of its content, so browsers may cache the file indefinitely.
package assets
