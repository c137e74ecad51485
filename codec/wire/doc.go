// Package wire encodes the batches of writes that shards replicate and store, and the datagrams that one node forwards
// to another. A batch has the same form when it is proposed, kept in the log and applied to the state. It declares the
// interfaces through which records are read, but knows no store and no network.
package wire
