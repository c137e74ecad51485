// Package historytest moves readings into and out of real nodes. Its tests check that an export can be imported again
// without loss. `make bench-history` runs its benchmark, which compares imports and exports with PostgreSQL's COPY.
package historytest
