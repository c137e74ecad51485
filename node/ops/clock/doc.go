// Package clock protects stored data from a wrong wall clock (docs/maintenance.md).
//
// A node cannot tell a clock that has jumped forward from having been switched off. It therefore deletes by a
// stored maintenance time, which follows the wall clock at no more than twice the speed of the node's running time.
// It also keeps an estimate of the true time, which dates new data while the wall clock is far behind, and which
// corrects the dates that a clock far ahead has given once that clock is set right.
//
// The type state makes these decisions without I/O, [Guard] stores them and answers concurrent callers, and
// [Service] shares them with the other nodes. The package does not decide when credentials expire.
package clock
