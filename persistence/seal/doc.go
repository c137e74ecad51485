// Package seal encrypts secrets, such as session keys and pre-shared keys, before they are stored on disk. It uses
// AES-256-GCM with a [Ring] of keys.
//
//	sealed = version(1) key ID(4) nonce(12) ciphertext tag(16)
//
// The first key of the ring encrypts, and all of its keys decrypt. To replace a key, put the new key first, and keep
// the old one until everything has been encrypted again. The additional data binds a sealed text to its record, so a
// text that is moved to another record cannot be decrypted.
//
// A wrong key ([ErrKey]) is distinguished from damage ([ErrSealed]), and no error contains a key or a plaintext. The
// package does not protect against someone who can read the process's memory.
//
// # Key files
//
// [ReadKeyFile] and [WriteKeyFile] handle the small files that hold keys and certificates. Writes are atomic and
// survive a power failure. Reading fails if other users have access to the key file.
package seal
