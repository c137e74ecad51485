// Package jsontext provides the JSON reading and writing that SenML JSON and OMA JSON share. It reads arrays and
// objects label by label, and writes scalars. It promises that numbers keep all their digits, that labels are told
// apart by case and may not be repeated, and that nothing may follow the value.
package jsontext
