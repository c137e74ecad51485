package wire

import (
	"encoding/binary"
	"errors"

	"dormouse/codec/ids"
)

// Class is the first byte of a stored key and says what the record is. Within
// a class the shard comes next, so that hand-off, drop and digest of a shard
// are range operations.
type Class byte

const (
	ClassRegistration Class = 'c' // endpoint(8) -> what changes with a registration
	ClassContact      Class = 'h' // endpoint(8) -> what changes with every message
	ClassValue        Class = 'v' // endpoint(8) path -> last value
	ClassOperation    Class = 'o' // operation(8) -> operation
	ClassActive       Class = 'q' // endpoint(8) operation(8) -> empty: neither SUCCESSFUL nor FAILED
	ClassByDevice     Class = 'd' // endpoint(8) operation(8) -> empty: all operations of a device
	ClassObject       Class = 'm' // object(8) -> managed object that is no device
	ClassAddress      Class = 'a' // address(18) -> endpoint(8): signpost of a peer address
	ClassCID          Class = 'C' // cid(8) -> endpoint(8): signpost of a DTLS Connection ID
	ClassSecure       Class = 'A' // address(18) -> endpoint(8): signpost of a DTLS peer without a Connection ID
	ClassCredentials  Class = 'k' // endpoint(8) -> identity and sealed pre-shared key
	ClassClaim        Class = 'i' // identity(8) -> which endpoint a PSK identity belongs to
	ClassTimer        Class = 't' // milliseconds(8) endpoint(8) -> empty: one lazy deadline per endpoint
	ClassOnce         Class = 'x' // hash(16) -> answer kept for an Idempotency-Key
	ClassMeta         Class = 's' // name -> what the shard knows of itself
	ClassProvision    Class = 'p' // endpoint(8) -> what its operator says of the device, keys sealed
	ClassBootstrap    Class = 'b' // endpoint(8) -> where its bootstrap stands
	ClassEvent        Class = 'e' // endpoint(8) kind(1) place(1) -> an event in the life of the device
	ClassJob          Class = 'j' // operation(8) -> what a connector device is to do
	ClassBulk         Class = 'B' // kind(1) tenant 0 job(8) … -> bulk operations (BulkKind)
	ClassPiece        Class = 'u' // operation(8) kind(1) number(4) -> part of the job's file, sealed, or of its results
	ClassOwned        Class = 'w' // tenant 0 class(1) ID(8) -> empty: records of tenants but for management
	ClassBinary       Class = 'F' // object(8) -> which bytes a managed object has, and how many
	ClassRelation     Class = 'R' // object(8) relation(1) object(8) -> stamp(8): which managed objects belong together
	ClassExternal     Class = 'E' // object(8) identity(8) -> an external ID of a managed object
	ClassName         Class = 'N' // identity(8) -> which managed object an external ID belongs to
	ClassFile         Class = 'H' // object(8) upload(8) -> which event of the object has these bytes
	ClassBytes        Class = 'f' // object(8) upload(8) number(4) -> bytes of an upload, in order
	ClassImage        Class = 'I' // object(8) upload(8) -> digest of an upload, and whether updates hold it
	ClassSideSessions Class = 'Y' // endpoint(8) -> DTLS sessions for downloads, sealed
	ClassMeasurement  Class = 'M' // tenant(2) bucket(2) device(8) rest(4) n(2) -> a measurement (codec/series)
	ClassChunk        Class = 'W' // likewise, of the first one -> measurements of a device, packed
	ClassShape        Class = 'S' // tenant(2) device(8) number(4) -> what measurements of a kind have in common
	ClassReport       Class = 'V' // as a measurement -> an event, or an alarm that is cleared
	ClassAlarm        Class = 'Z' // tenant(2) device(8) type -> alarm that is not cleared
	ClassFirmware     Class = 'G' // endpoint(8) -> its firmware job
	ClassDecoding     Class = 'Q' // tenant 0 decoder 0 dead(1) due(8) job(8) -> a value for a decoder service
	ClassChange       Class = 'O' // tenant 0 number(8) -> a row of the log of changes
	ClassReader       Class = 'P' // tenant 0 reader(8) -> how far a reader of that log has come
	ClassDeadLetter   Class = 'X' // tenant 0 reader(8) number(8) place(2) -> a message that its target refused
	ClassRealtime     Class = 'y' // tenant 0 user(8) session(16) -> a session of realtime notifications
	ClassDesired      Class = 'z' // endpoint(8) -> the profile that it keeps
	ClassGateway      Class = '^' // endpoint(8) kind(1) … -> its end devices, and values that wait for theirs
	ClassFields       Class = '{' // endpoint(8) -> last values of its decoded fields
	ClassPayload      Class = '|' // tenant 0 kind(1) … -> a payload that can be decoded again, or how far that has come
	ClassRuleState    Class = '}' // endpoint(8) -> what alarm rules remember of it
	ClassSecret       Class = '_' // endpoint(8) -> the keys of its DTLS session, sealed
	ClassResumption   Class = '`' // endpoint(8) -> the DTLS session that it can resume, sealed
	ClassHandshakes   Class = ']' // endpoint(8) -> the handshakes of its recent wake-ups
	ClassCampaigns    Class = '~' // endpoint(8) [kind(1)] -> its parts in campaigns, or the newest claim on it

	// Indexes for lists.
	ClassTimeline       Class = '['  // kind(1) list(2) time(6) device(8) n(2) -> empty: events and cleared alarms by time
	ClassOperationIndex Class = '\\' // kind(1) [operation(8)] -> operations by status, and how far their expiry has come

	// ClassJournal notes what has changed since the last backup.
	ClassJournal Class = 0x7f // kind(1) epoch(8) … -> an epoch, a changed range of keys, or the chunks of a backup

	// ClassDeletion outlives a device, so that its replaced keys are recognized.
	ClassDeletion Class = 0x80 // tenant 0 endpoint(8) -> fingerprints of the keys of a deleted device

	// ClassCutoff outlives a device, so that its erased data cannot return.
	ClassCutoff Class = 0x81 // tenant 0 device(8) -> up to when its data is erased, and its former tenants

	// ClassRetraction is the log of the readings that Parquet archives must remove.
	ClassRetraction Class = 0x82 // sequence(8) -> see internal/domain/retraction

	// ClassDiary has the facts of a device's timeline that no other record keeps.
	ClassDiary Class = 0x94 // endpoint(8) -> the hours in which it was heard, and counts for each day

	// ClassWake holds the requests to wake devices, their outcomes, and the counts of calls.
	ClassWake Class = 0x98 // kind(1) … -> see internal/domain/waking

	// In ids.System alone: who may do what (node/api/access).
	ClassTenant Class = 'T' // tenant -> tenant
	ClassUser   Class = 'U' // tenant 0 name -> user
	ClassToken  Class = 'K' // i token(8) -> token; u tenant 0 name 0 token(8) -> empty
	ClassLock   Class = 'L' // subject(17) -> failures to log in, as all nodes know them
	ClassAudit  Class = 'J' // tenant 0 entry(8) -> what was changed, and by whom
	// The classes of node/core/system.
	ClassDefinition Class = 'D' // tenant 0 kind 0 name -> what a tenant defines

	// What a replica of a shard keeps for itself: it is neither in the state of
	// the shard nor in a snapshot of it.
	ClassLog    Class = 'l' // index(8) -> entry of the shard's log
	ClassRaft   Class = 'r' // name -> what the replica knows of its group
	ClassStaged Class = 'g' // number(8) -> part of a snapshot that is on its way here
	ClassNode   Class = 'n' // name -> what the node knows of itself; in ids.System
)

// StateClasses are the classes of a shard's state, in their order: what its log
// changes, and a snapshot carries.
var StateClasses = []Class{
	ClassSecure, ClassBulk, ClassCID, ClassDefinition, ClassExternal, ClassBinary, ClassFirmware, ClassFile, ClassImage, ClassAudit, ClassToken, ClassLock, ClassMeasurement, ClassName, ClassChange, ClassReader, ClassDecoding, ClassRelation, ClassShape, ClassTenant, ClassUser, ClassReport, ClassChunk, ClassDeadLetter, ClassSideSessions, ClassAlarm, ClassTimeline, ClassOperationIndex, ClassHandshakes, ClassGateway, ClassSecret, ClassResumption, ClassAddress, ClassBootstrap, ClassRegistration, ClassByDevice, ClassEvent, ClassBytes, ClassContact, ClassClaim, ClassJob, ClassCredentials,
	ClassObject, ClassOperation, ClassProvision, ClassActive, ClassMeta, ClassTimer, ClassPiece, ClassValue, ClassOwned, ClassOnce, ClassRealtime, ClassDesired, ClassFields, ClassPayload, ClassRuleState, ClassCampaigns, ClassJournal, ClassDeletion,
	ClassCutoff,
	ClassRetraction,
	ClassDiary,
	ClassWake,
}

// Kind of one write.
type WriteKind byte

const (
	Put         WriteKind = 1
	Delete      WriteKind = 2
	DeleteRange WriteKind = 3 // from Key to Value, the latter not included
)

// Write is one write of a batch. Its slices alias the batch.
type Write struct {
	Kind  WriteKind
	Class Class
	Key   []byte // without class and shard
	Value []byte
}

// Batch is a list of writes to the records of one shard, applied all or none,
// in order. Its bytes are what a shard's log holds:
//
//	write = kind(1) class(1) uvarint length, key [uvarint length, value]   (value absent for Delete)
//
// The zero Batch is empty and ready. A Batch is owned by one goroutine until
// it is proposed, and not changed after that.
type Batch struct {
	buf   []byte
	count int

	isEssential bool
}

// ErrBatch is returned for bytes that are no batch.
var ErrBatch = errors.New("malformed batch")

// Put sets a record. Key and value are copied.
func (b *Batch) Put(c Class, key, value []byte) {
	b.head(Put, c, key)
	b.bytes(value)
}

// Delete removes a record.
func (b *Batch) Delete(c Class, key []byte) { b.head(Delete, c, key) }

// DeleteRange removes the records of a class from key from up to, not
// including, key to.
func (b *Batch) DeleteRange(c Class, from, to []byte) {
	b.head(DeleteRange, c, from)
	b.bytes(to)
}

func (b *Batch) head(k WriteKind, c Class, key []byte) {
	b.buf = append(b.buf, byte(k), byte(c))
	b.bytes(key)
	b.count++
}

func (b *Batch) bytes(p []byte) {
	b.buf = binary.AppendUvarint(b.buf, uint64(len(p)))
	b.buf = append(b.buf, p...)
}

// Append adds all writes of other behind those of b.
func (b *Batch) Append(other *Batch) {
	b.buf = append(b.buf, other.buf...)
	b.count += other.count
	b.isEssential = b.isEssential || other.isEssential
}

// Reset empties the batch and keeps its memory.
func (b *Batch) Reset() { *b = Batch{buf: b.buf[:0]} }

// MarkEssential lets a small batch use the space that a nearly full disk keeps for deletions, because an operator needs
// the batch in order to free space. The mark is not part of the encoded batch.
func (b *Batch) MarkEssential() { b.isEssential = true }

// IsEssential reports whether MarkEssential has been called.
func (b *Batch) IsEssential() bool { return b.isEssential }

// Len is the number of writes.
func (b *Batch) Len() int { return b.count }

// Bytes is the encoded batch; it aliases b.
func (b *Batch) Bytes() []byte { return b.buf }

// ParseBatch checks data and makes it a batch that aliases it.
func ParseBatch(data []byte) (*Batch, error) {
	b := &Batch{buf: data}
	err := b.each(func(Write) error { b.count++; return nil })
	if err != nil {
		return nil, err
	}
	return b, nil
}

// Each calls f for every write in order and stops at the first error.
func (b *Batch) Each(f func(Write) error) error { return b.each(f) }

func (b *Batch) each(f func(Write) error) error {
	rest := b.buf
	for len(rest) > 0 {
		if len(rest) < 2 || WriteKind(rest[0]) < Put || WriteKind(rest[0]) > DeleteRange {
			return ErrBatch
		}
		w := Write{Kind: WriteKind(rest[0]), Class: Class(rest[1])}
		var ok bool
		if w.Key, rest, ok = cutBytes(rest[2:]); !ok {
			return ErrBatch
		}
		if w.Kind != Delete {
			if w.Value, rest, ok = cutBytes(rest); !ok {
				return ErrBatch
			}
		}
		if err := f(w); err != nil {
			return err
		}
	}
	return nil
}

func cutBytes(b []byte) (field, rest []byte, ok bool) {
	n, k := binary.Uvarint(b)
	if k <= 0 || uint64(len(b)-k) < n {
		return nil, nil, false
	}
	return b[k : k+int(n) : k+int(n)], b[k+int(n):], true
}

// ShardBatch is a batch with the shard that it goes to.
type ShardBatch struct {
	Shard ids.Shard
	Batch *Batch
}
