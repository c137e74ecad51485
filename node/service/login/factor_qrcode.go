package login

import "github.com/boombuler/barcode/qr"

// quietZone is the margin that a QR code needs, in modules.
const quietZone = 4

// QRCode returns the rows of the QR code for the URI, with the margin. Dark modules are true.
func (e Enrolment) QRCode() ([][]bool, error) {
	code, err := qr.Encode(e.URI, qr.M, qr.Auto)
	if err != nil {
		return nil, err
	}
	size := code.Bounds().Dx()
	rows := make([][]bool, size+2*quietZone)
	for y := range rows {
		rows[y] = make([]bool, len(rows))
	}
	for y := range size {
		for x := range size {
			red, _, _, _ := code.At(x, y).RGBA()
			rows[y+quietZone][x+quietZone] = red == 0
		}
	}
	return rows, nil
}
