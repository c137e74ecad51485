// Package packagerepo reads the packages of the firmware and software repositories, and offers them as
// options of a form.
package packagerepo
