// Package app builds a running node from its components, and shuts them down again.
//
//	sockets ─▶ route ─▶ shell ─▶ endpoints ─▶ committer ─▶ store
//	                      ▲                       │
//	HTTP ─▶ admin ─▶ fleet┘◀────── reads ─────────┘
//
// Components stop in the reverse order of their start: the sockets stop, the shell drains, the committer writes
// what it still holds, and the store is closed.
package app
