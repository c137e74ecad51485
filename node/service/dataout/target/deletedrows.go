package target

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/series"
	"dormouse/node/service/dataout/feed"
)

// deleteRows is a format string for the SQL statement that deletes the rows of deleted measurements. Its argument is the
// schema prefix. A new measurement can get the ID of a deleted one, so only the rows of earlier messages are deleted.
// This also makes it harmless to deliver a deletion twice.
const deleteRows = `DELETE FROM %[1]sdormouse_measurements AS r
USING unnest($1::text[], $2::text[], $3::text[], $4::timestamptz[], $5::text[]) AS deletion (source, id, device, time, measurement),
	%[1]sdormouse_messages AS creation
WHERE r.device = deletion.device AND r.time = deletion.time AND r.source = deletion.source AND r.id < deletion.id COLLATE "C"
	AND creation.source = r.source AND creation.id = r.id AND creation.data->>'id' = deletion.measurement`

const deletionColumns = 5

// encodeDeletions returns the parameters of deleteRows for a batch, or nil if no message reports a deleted measurement.
func encodeDeletions(batch []feed.Message) arrays {
	var columns arrays
	for i := range batch {
		m := &batch[i]
		if m.Kind != changelog.Measurements || m.Action != changelog.Deleted {
			continue
		}
		var deleted struct{ ID string }
		_ = json.Unmarshal(m.Data, &deleted) // malformed data has no valid ID
		key, isValid := series.ParseID(deleted.ID)
		if !isValid {
			continue
		}
		if columns == nil {
			columns = newArrays(deletionColumns)
		}
		columns.appendRow(m.Source, m.ID, m.Device.String(), formatTime(time.UnixMilli(key.Time)), deleted.ID)
	}
	return columns.close()
}

// deleteMeasurements deletes the rows of the measurements whose deletion the batch reports. If the database lacks the
// privileges or the index for that, it rejects the batch. The deletions then become dead letters, and hold up nothing else.
func (t *postgresTarget) deleteMeasurements(ctx context.Context, conn *postgresConn, batch []feed.Message) error {
	columns := encodeDeletions(batch)
	if columns == nil {
		return nil
	}
	err := execute(ctx, conn, columns, fmt.Sprintf(deleteRows, t.prefix))
	const prefix = "the rows of a deleted measurement remain in the database, because "
	switch sqlState(err) {
	case "42501": // insufficient_privilege
		return &RefusedError{prefix + "its user needs the privileges SELECT and DELETE", len(batch)}
	case "57014": // query_canceled
		return &RefusedError{prefix + "deleting them took too long: create an index on dormouse_measurements (device, time)", len(batch)}
	}
	return err
}
