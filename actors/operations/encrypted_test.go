package operations

import "testing"

func TestOnlyAnUnfinishedOperationStoresItsEncryptedCommand(t *testing.T) {
	for status, want := range map[Status]string{Pending: "cipher", Executing: "cipher", Successful: "", Failed: ""} {
		op := Operation{Status: status, Text: "write /11/0/6 ********", Creator: "management/admin", Encrypted: "cipher"}
		record := op.Append(nil)
		got, err := Parse(record)
		if err != nil || got.Encrypted != want || got.Text != op.Text {
			t.Errorf("%s: %+v, %v", status, got, err)
		}
		for n := range len(record) {
			_, err := Parse(record[:n])
			if err == nil {
				t.Errorf("%s: the first %d bytes were accepted", status, n)
			}
		}
	}
}
